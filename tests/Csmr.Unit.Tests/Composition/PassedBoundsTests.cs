using System.Text;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;

namespace Csmr.Unit.Tests.Composition;

/// <summary>What a composite operation declares about its arguments holds as well where another operation calls it.</summary>
public sealed class PassedBoundsTests
{
    private const string Pay = """
        pay:
          in: {from: string, to: string, amount: long}
          steps: [{id: paid, call: bank.transfer}]
          return: $paid.from
        """;

    private const string PayEach = """
        pay:
          in: {amounts: {type: list, of: long, itemsMax: 3}}
          steps: [{id: paid, forEach: $in.amounts, call: bank.transfer, with: {from: a, to: b, amount: $item}}]
          return: $paid
        """;

    private const string PayMembers = """
        pay:
          in: {orders: {type: list, of: {to: string, cents: long}, itemsMax: 3}}
          steps: [{id: paid, forEach: $in.orders, call: bank.transfer, with: {from: a, to: $item.to, amount: $item.cents}}]
          return: $paid
        """;

    private const string PassList = """
        pay:
          in: {entries: {type: list, of: {account: string, amount: long}, itemsMax: 32}}
          steps: [{id: paid, call: bank.deposit-all, with: {entries: $in.entries}}]
          return: $paid
        """;

    private const string WrittenList = """
        pay:
          in: {one: string, amount: long}
          steps: [{id: paid, call: bank.deposit-all, with: {entries: [{account: $in.one, amount: $in.amount}, {account: b, amount: 1}]}}]
          return: $paid
        """;

    private const string WithDefault = """
        pay:
          in: {amount: {type: long, optional: true}}
          steps: [{id: paid, call: bank.transfer, with: {from: a, to: b, amount: {$first: [$in.amount, 5]}}}]
          return: $paid.from
        """;

    [Theory]
    [InlineData(Pay, """{"from":"a","to":"b","amount":1}""", null)]
    [InlineData(Pay, """{"from":"a","to":"b","amount":-500}""", "amount")]
    [InlineData(Pay, """{"from":"","to":"b","amount":1}""", "from")]
    [InlineData(PayEach, """{"amounts":[1,1000]}""", null)]
    [InlineData(PayEach, """{"amounts":[1,1001]}""", "amounts")]
    [InlineData(PayMembers, """{"orders":[{"to":"b","cents":1}]}""", null)]
    [InlineData(PayMembers, """{"orders":[{"to":"b","cents":0}]}""", "orders")]
    [InlineData(PassList, """{"entries":[{"account":"a","amount":1},{"account":"b","amount":1}]}""", null)]
    [InlineData(PassList, """{"entries":[{"account":"a","amount":1},{"account":"b","amount":1},{"account":"c","amount":1}]}""", "entries")]
    [InlineData(PassList, """{"entries":[{"account":"a","amount":0}]}""", "entries")]
    [InlineData(WrittenList, """{"one":"a","amount":1}""", null)]
    [InlineData(WrittenList, """{"one":"a","amount":0}""", "amount")]
    [InlineData(WrittenList, """{"one":"","amount":1}""", "one")]
    [InlineData(WithDefault, "{}", null)]
    [InlineData(WithDefault, """{"amount":0}""", "amount")]
    public void ClientsValue_PassedOnAsItIs_KeepsToTheBoundsOfTheOperationThatGetsIt(string operation, string arguments, string? refused)
    {
        var isBound = ArgumentBinder.TryBind(Operation(operation).Parameters, Encoding.UTF8.GetBytes(arguments), out _, out var problem);

        Assert.Equal((refused is null, refused), (isBound, problem?.Argument));
    }

    [Fact]
    public void ComputedValue_BoundByTheMachineInside_IsCheckedWhileItRuns_AndNeedsNoFurtherCheck()
    {
        var result = ShippedCompiler.CompileText(Manifest("""
            locked:
              in: {key: string}
              steps:
                - {id: had, call: accounts.add, with: {key: $in.key, amount: 0}}
                - {id: held, call: guard.renewed, with: {key: $in.key, seconds: $had.value}}
              return: $held.ok
            """));

        Assert.Empty(result.Findings.Select(static finding => finding.ToString()));
        Assert.Empty(result.Plan!.Operations.SelectMany(static operation => operation.Steps).SelectMany(static step => step.Checks));
    }

    private static OperationPlan Operation(string text)
    {
        var result = ShippedCompiler.CompileText(Manifest(text));
        Assert.Empty(result.Findings.Select(static finding => finding.ToString()));
        return result.Plan!.Operations.Single(static operation => operation.Name == "pay");
    }

    private static string Manifest(string operation) => $$$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: test}
        services:
          accounts: {machine: kv, partitions: {ranges: [{to: n}, {from: n}]}}
          locks: {machine: lock}
        compose:
          guard:
            extend: locks
            operations:
              renewed:
                in: {key: string, seconds: long}
                steps: [{id: got, call: locks.acquire, with: {key: $in.key, owner: me, leaseSeconds: $in.seconds}}]
                return: {ok: $got.ok}
          bank:
            extend: accounts
            operations:
              transfer:
                in: {from: string, to: string, amount: {type: long, minimum: 1, maximum: 1000}}
                steps:
                  - {id: taken, call: accounts.add, with: {key: $in.from, amount: {$negative: $in.amount}, minimum: 0}}
                  - {id: given, call: accounts.add, with: {key: $in.to, amount: $in.amount}}
                return: {from: $taken.value, to: $given.value}
              deposit-all:
                in: {entries: {type: list, of: {account: string, amount: {type: long, minimum: 1}}, itemsMax: 2}}
                steps: [{id: given, forEach: $in.entries, call: accounts.add, with: {key: $item.account, amount: $item.amount}}]
                return: $given.value
          api:
            extend: bank
            operations:
        {{{string.Join('\n', operation.Split('\n').Select(static line => "      " + line))}}}
        expose: [api, guard]
        """;
}
