using System.Security.Cryptography;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;

namespace Csmr.Unit.Tests.Composition.Programs;

/// <summary>Programs lie in the logs of groups, and their bytes tell repetitions of a request from other requests. So each call makes the same bytes in every release.</summary>
public sealed class StoredProgramTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: stored}
        defaults: {onRefusal: keep}
        services:
          store: {machine: kv, settings: {valueBytesMax: 100}}
          audit: {machine: log}
          locks: {machine: lock}
        compose:
          api:
            extend: store
            operations:
              put:
                in: {key: string, value: json}
                steps:
                  - {id: put, call: store.put}
                  - {id: entry, call: audit.append, with: {entry: {key: $in.key, version: $put.version}}}
                return: {version: $put.version, index: $entry.index}
              guarded:
                in: {key: string, owner: string, value: json}
                steps:
                  - {id: held, call: locks.check, with: {key: $in.key, token: 7}}
                  - {id: put, call: store.put, with: {key: $in.key, value: $in.value}, when: $held.ok}
                return: [$put.version, $in.owner]
              transfer:
                in: {from: string, to: string, amount: {type: long, minimum: 1}}
                steps:
                  - {id: taken, call: store.add, with: {key: $in.from, amount: {$negative: $in.amount}, minimum: 0}}
                  - {id: given, call: store.add, with: {key: $in.to, amount: $in.amount}}
                  - {id: entry, call: audit.append, with: {entry: "{$in.from} to {$in.to}: {$given.value}"}, onRefusal: continue}
                return: {from: $taken.value, to: $given.value, refusal: $entry.refusal}
        expose: [api, audit, locks]
        """;

    [Theory]
    [InlineData("put", "01020201080370757402000003016b00000403227622001406617070656e6405656e747279056175646974010105656e747279040302036b65790003016b0776657273696f6e01000102", "k", "\"v\"")]
    [InlineData("put", "010202010c0370757402000003016b0000047c226c6172676572207468616e207468652068756e64726564206279746573207468617420746869732073746f72652074616b657320617320612076616c75652c20736f207468617420697420697320737572656c7920726566757365642c20616e642074686520656e74727920776169747320666f72207468617422001406617070656e6405656e747279056175646974010105656e747279040302036b65790003016b0776657273696f6e01000102", "k", "\"larger than the hundred bytes that this store takes as a value, so that it is surely refused, and the entry waits for that\"")]
    [InlineData("guarded", "010202000805636865636b02000003016b0000020e011903707574037075740573746f72650100000102000003016b0000040b7b2261223a5b312c325d7d", "k", "w", "{\"a\":[1,2]}")]
    [InlineData("transfer", "010203010c036164640400000304616e6e61000002d70400000200000000010c03616464040000030362656e000002d804000000000000001606617070656e6405656e747279056175646974010105656e74727904060f05000304616e6e6100030420746f2000030362656e0003023a2001010002", "anna", "ben", "300")]
    public void Call_MakesTheBytesOfTheFirstRelease(string operation, string expected, params string[] arguments)
    {
        var plan = ShippedCompiler.CompileText(Manifest).Plan!.Operations.Single(plan => plan.Name == operation);
        Value[] values = [.. plan.Parameters.Zip(arguments, static (parameter, text) => parameter.Type.Carrier switch
        {
            ValueKind.Long => Value.Of(long.Parse(text, System.Globalization.CultureInfo.InvariantCulture)),
            ValueKind.Json => Value.OfJson(System.Text.Encoding.UTF8.GetBytes(text)),
            _ => Value.Of(text),
        })];

        Assert.Equal(expected, Convert.ToHexStringLower(CompositeCall.Of(plan, values).Program.ToBytes()));
    }

    [Fact]
    public void RandomCalls_MakeTheBytesOfTheFirstRelease()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (var seed = 0; seed < 3000; seed++)
        {
            var call = new RandomCall(seed);
            hash.AppendData(CompositeCall.Of(call.Plan, call.Arguments).Program.ToBytes());
        }

        Assert.Equal("80134717019b8e4ffe000a48c721d352a82f7cfde415bae90a5bbc07d94b1185", Convert.ToHexStringLower(hash.GetHashAndReset()));
    }
}
