using System.Buffers;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Preparing;

/// <summary>The contract finds the mistakes that an author can make in <see cref="IParallelStateMachine.Prepare"/>.</summary>
public sealed class ParallelContractTests
{
    [Theory]
    [InlineData("none")]
    [InlineData("throws")]
    public void Machine_ThatKeepsTheRules_Passes(string mistake) => Check(mistake);

    [Theory]
    [InlineData("takes the version", "Prepare has changed the state")]
    [InlineData("looks at the version", "Take numbers that all keys share in Commit")]
    [InlineData("reads another key", "Prepare must read only what the footprint names")]
    [InlineData("forgets to write", "Commit has left another state than Apply")]
    public void Machine_WithAMistake_Fails(string mistake, string message) =>
        Assert.Contains(message, Assert.Throws<InvalidOperationException>(() => Check(mistake)).Message, StringComparison.Ordinal);

    private static void Check(string mistake) => new Contract(mistake).Prepare_OfAnyBatch_GivesWhatOneThreadGives();

    private sealed class Contract(string mistake) : StateMachineContract, IStateMachineType
    {
        public MachineDefinition Definition { get; } = new("stamps", "The last version of each key.",
        [
            new OperationDefinition
            {
                Name = "stamp",
                Summary = "Gives a key the next version.",
                Access = OperationAccess.Update,
                Parameters = [ParameterDefinition.Key("key", "The key.")],
                Fields = [new FieldDefinition("version", ValueType.Long, "Its version before.")],
                KeyParameters = ["key"],
            },
        ]);

        protected override IStateMachineType Machine => this;

        public IStateMachine Create(MachineSettings settings) => new Stamps(mistake);
    }

    private sealed class Stamps(string mistake) : IParallelStateMachine
    {
        private readonly SortedDictionary<string, long> _versions = new(StringComparer.Ordinal);
        private long _last;

        public Outcome Apply(Invocation invocation, in ApplyContext context) =>
            Write(invocation[0].AsString(), Read(invocation[0].AsString()), ++_last);

        public IPreparedCall? Prepare(Invocation invocation, in ApplyContext context)
        {
            var key = invocation[0].AsString();
            var (read, next) = (Read(key), mistake == "takes the version" ? Interlocked.Increment(ref _last) : _last + 1);
            return new Prepared(mistake switch
            {
                "throws" => throw new InvalidOperationException("Apply executes the call."),
                "takes the version" => () => Write(key, read, next),
                "looks at the version" => () => Write(key, read + next - ++_last, _last),
                "forgets to write" => () => Write("forgotten", read, ++_last),
                _ => () => Write(key, read, ++_last),
            });
        }

        public Footprint FootprintOf(Invocation invocation) => Footprint.Write(invocation[0].AsString());

        public void Snapshot(IBufferWriter<byte> output) =>
            output.Write(System.Text.Encoding.UTF8.GetBytes($"{_last} {string.Join(' ', _versions)}"));

        public void Restore(ReadOnlyMemory<byte> snapshot) => throw new NotSupportedException();

        private long Read(string key) => mistake switch
        {
            "reads another key" => _versions.Values.Sum(),
            "forgets to write" => 0,
            _ => _versions.GetValueOrDefault(key),
        };

        private Outcome Write(string key, long answer, long version)
        {
            _versions[key] = version;
            return Outcome.Done(Value.Of(answer));
        }
    }

    private sealed class Prepared(Func<Outcome> commit) : IPreparedCall
    {
        public Outcome Commit() => commit();
    }
}
