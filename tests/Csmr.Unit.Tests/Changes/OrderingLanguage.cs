using Csmr.Grains.Replicas;
using Csmr.Replication.Ports;

namespace Csmr.Unit.Tests.Changes;

/// <summary>Hides that an operation of one group is one method. So a replica puts it into its order, as it does with all others.</summary>
internal sealed class OrderingLanguage : ICompositeLanguage
{
    public ICompositeRun Start(ReadOnlyMemory<byte> program) => throw new NotSupportedException();

    // A new language knows no shape, and parses the whole program.
    public ICompositeRun Start(ReadOnlyMemory<byte> program, Func<int> getLevel) =>
        new CompositeLanguage().Start(program, getLevel) is var run && HasOneGroup(run) ? new Run(run) : run;

    private static bool HasOneGroup(ICompositeRun run) => Enumerable.Range(0, run.StepCount).All(step => run.GetGroup(step) == 0);

    private sealed class Run(ICompositeRun run) : ICompositeRun
    {
        public int StepCount => run.StepCount;

        public bool IsUndoable => run.IsUndoable;

        public int Level => run.Level;

        public int GetGroup(int step) => run.GetGroup(step);

        public ReadOnlyMemory<byte>? Preview(int step) => run.Preview(step);

        public bool TryNext(int group, out CompositeStep step) => run.TryNext(group, out step);

        public void Settle(int step, StepResult result) => run.Settle(step, result);

        public bool IsNeededBy(int step, int group) => run.IsNeededBy(step, group);

        public bool IsFirstPhase(int step) => run.IsFirstPhase(step);

        public StepResult Judge(int step, StepResult result) => run.Judge(step, result);

        public StepResult ToAnswer(int step, StepResult result) => run.ToAnswer(step, result);

        public bool? FindVote(int group) => run.FindVote(group);

        public void Decide(bool isKept) => run.Decide(isKept);

        public bool IsFinished(int group) => run.IsFinished(group);
    }
}
