using Csmr.Composition.Plans;
using Csmr.Composition.Programs;

namespace Csmr.Unit.Tests.Composition.Programs;

/// <summary>A refused call leaves all groups as if it had never been made, and every other call does the same as one step after the other.</summary>
public sealed class UndoableRunTests
{
    [Fact]
    public void Groups_OnTheirOwn_DoAllOrNothing_LikeOneStepAfterTheOther() => CompareWithStepByStep(isSplit: false);

    [Fact]
    public void Groups_WithSharesAndTrimmedResults_DoTheSame() => CompareWithStepByStep(isSplit: true);

    private static void CompareWithStepByStep(bool isSplit)
    {
        var counts = new SortedDictionary<string, int>(StringComparer.Ordinal);
        for (var seed = 0; seed < 6_000; seed++)
        {
            var call = new RandomCall(seed, rollsStepsBack: true, seed % 2 == 0 ? Levels.Newest : Levels.First);
            var (inTurn, atGroups) = (new Machines(call), new Machines(call));
            var one = StepByStep(call, inTurn);
            var other = new GroupsOfCall(call, atGroups, new Random(seed + 1), isSplit).Run();

            var expected = one.Result();
            Assert.True(TextOf(expected) == TextOf(other.Result()), $"seed {seed}: {TextOf(expected)}, but the groups say {TextOf(other.Result())}");
            Assert.True(inTurn.Text == atGroups.Text, $"seed {seed}: {inTurn.Text}, but the groups have {atGroups.Text}");
            Assert.Equal(one.Ending?.Id, other.Ending?.Id);
            if (expected.IsDone)
            {
                Assert.Equal(one.Trace, other.Trace, static (left, right) => left.State == right.State && left.Group == right.Group);
            }

            Assert.All(other.Trace, step => Assert.False(step.State == StepState.Undone && (expected.IsDone || step.Outcome is not null)));
            Count(counts, $"{(one.IsUndoable ? "undoable" : "plain")} {expected.IsDone}");
            Count(counts, $"mismatch {expected.Message.Contains(", but is ", StringComparison.Ordinal)}");
            Count(counts, $"fault {expected.Kind == OutcomeKind.Fault}");
            Count(counts, $"undone {other.Trace.Any(static step => step.State == StepState.Undone)}");
            Count(counts, $"not met {expected.Code == ProgramRun.NotMet}");
            Count(counts, $"second phase {one.IsUndoable && Enumerable.Range(0, one.Call.Program.Steps.Count).Any(step => !one.Call.Program.IsFirstPhase(step))}");
        }

        // Everything that may happen did.
        Assert.Equal(14, counts.Count);
        Assert.All(counts, static count => Assert.InRange(count.Value, 100, int.MaxValue));
    }

    private static void Count(SortedDictionary<string, int> counts, string what) => counts[what] = counts.GetValueOrDefault(what) + 1;

    /// <summary>The reference: if a step ends the call, all groups get back the states that they had.</summary>
    private static PlanRun StepByStep(RandomCall call, Machines machines)
    {
        var run = new PlanRun(call.Plan, call.Arguments);
        var before = machines.Save();
        while (run.TryNext(out var step))
        {
            run.Answer(machines.Execute(step.Group, step.Invocation.Operation.Name, step.Invocation.Arguments));
        }

        if (!run.Result().IsDone)
        {
            machines.PutBack(before);
        }

        return run;
    }

    private static string TextOf(Outcome outcome) => $"{outcome.Kind} {outcome.Code} {outcome.Message} {string.Join(", ", outcome.Fields.ToArray().Select(static field => $"{field.Kind} {field}"))}";

    /// <summary>The state of each group: the updates that it has executed.</summary>
    private sealed class Machines(RandomCall call)
    {
        private SortedDictionary<string, string> _states = new(StringComparer.Ordinal);

        public string Text => string.Join("; ", _states.Where(static state => state.Value.Length > 0).Select(static state => $"{state.Key}: {state.Value}"));

        public SortedDictionary<string, string> Save() => new(_states, StringComparer.Ordinal);

        public void PutBack(SortedDictionary<string, string> saved) => _states = saved;

        public string StateOf(GroupId group) => _states.GetValueOrDefault(group.Name, "");

        public void PutBack(GroupId group, string state) => _states[group.Name] = state;

        public Outcome Execute(GroupId group, string operation, ReadOnlySpan<Value> arguments)
        {
            var outcome = call.Answer(operation, arguments, StateOf(group));
            if (outcome.IsDone && call.Plan.Steps.Single(step => step.Operation.Name == operation).Operation.Access == OperationAccess.Update)
            {
                _states[group.Name] = $"{StateOf(group)} {operation}({string.Join(", ", arguments.ToArray().Select(static argument => $"{argument.Kind} {argument}"))})";
            }

            return outcome;
        }
    }

    /// <summary>The groups of one call. Each has a run of its own. Results and votes come late and in any order.</summary>
    private sealed class GroupsOfCall
    {
        private static readonly Value Large = Value.Of(new string('x', PassedResults.UnusedBytesMax + 1));

        private readonly RandomCall _call;
        private readonly Machines _machines;
        private readonly Random _random;
        private readonly PlanRun _run;
        private readonly Member[] _members;
        private readonly int[] _voters;
        private readonly bool _isSplit;
        private readonly List<Action> _messages = [];

        public GroupsOfCall(RandomCall call, Machines machines, Random random, bool isSplit)
        {
            _isSplit = isSplit;
            (_call, _machines, _random) = (call, machines, random);
            _run = new PlanRun(call.Plan, call.Arguments);
            var program = _run.Call.Program;
            var shares = isSplit ? ProgramShares.Write(program) : [.. _run.Call.Destinations.Select(_ => program.ToBytes())];
            _members = [.. _run.Call.Destinations.Zip(shares, (group, bytes) => new Member(group, new(CompositeProgram.Read(bytes))))];
            _voters = [.. Enumerable.Range(0, program.Steps.Count).Where(program.IsFirstPhase).Select(step => program.Steps[step].Group).Distinct()];
        }

        public PlanRun Run()
        {
            while (true)
            {
                var ready = Enumerable.Range(0, _members.Length).Where(CanGoOn).ToArray();
                if (ready.Length == 0 && _messages.Count == 0)
                {
                    break;
                }

                if (ready.Length == 0 || (_messages.Count > 0 && _random.Next(2) == 0))
                {
                    var next = _random.Next(_messages.Count);
                    var message = _messages[next];
                    _messages.RemoveAt(next);
                    message();
                }
                else
                {
                    GoOn(ready[_random.Next(ready.Length)]);
                }
            }

            foreach (var (position, member) in _members.Index())
            {
                Assert.True(member.Run.IsFinished(position), "a group cannot go on");
                foreach (var (step, end) in member.Ends)
                {
                    _run.Settle(step, member.IsKept == false && end.State == StepState.Done ? StepEnd.Undone : end);
                }
            }

            return _run;
        }

        private bool CanGoOn(int position) =>
            _members[position] is var member && (member.Run.TryNext(position, out _) || MustVote(position) || (member.IsKept is null && member.Votes.Count > 0 && member.Votes.Count == _voters.Length));

        private bool MustVote(int position) => _voters.Contains(position) && !_members[position].Votes.ContainsKey(position) && _members[position].Run.FindVote(position) is not null;

        private void GoOn(int position)
        {
            var member = _members[position];
            if (MustVote(position))
            {
                var vote = member.Run.FindVote(position)!.Value;
                member.Votes.Add(position, vote);
                _messages.AddRange(_members.Where(other => other != member).Select(other => (Action)(() => other.Votes.Add(position, vote))));
            }
            else if (member.Run.TryNext(position, out var turn))
            {
                Execute(member, position, turn);
            }
            else
            {
                Decide(member);
            }
        }

        private void Execute(Member member, int position, StepTurn turn)
        {
            if (member.Run.Program.IsFirstPhase(turn.Index))
            {
                member.Images.Push(_machines.StateOf(member.Group));
            }

            var end = turn.Decided ?? member.Run.Judge(turn.Index, StepEnd.Of(_machines.Execute(member.Group, member.Run.Program.Steps[turn.Index].Operation, turn.Arguments)));
            member.Ends.Add((turn.Index, end));
            member.Run.Settle(turn.Index, end);
            if (member.IsKept != false)
            {
                var receivers = _members.Index().Where(other => other.Index != position && member.Run.IsNeededBy(turn.Index, other.Index));
                foreach (var (group, other) in receivers)
                {
                    var passed = _isSplit ? Trim(member.Run.Program, turn.Index, group, end) : end;
                    _messages.Add(() => other.Run.Settle(turn.Index, passed));
                }
            }
        }

        // A further large field makes each result lose all fields that the group does not use.
        private static StepEnd Trim(CompositeProgram share, int step, int group, StepEnd end) => end.Outcome is { IsDone: true } done
            ? StepEnd.Of(PassedResults.TryTrim(share, step, group, Outcome.Done([.. done.Fields, Large]))!)
            : end;

        private void Decide(Member member)
        {
            member.IsKept = member.Votes.Values.All(static isYes => isYes);
            member.Run.Decide(member.IsKept.Value);
            while (member.IsKept == false && member.Images.TryPop(out var image))
            {
                _machines.PutBack(member.Group, image);
            }
        }

        private sealed class Member(GroupId group, ProgramRun run)
        {
            public GroupId Group => group;

            public ProgramRun Run => run;

            public bool? IsKept { get; set; }

            public Dictionary<int, bool> Votes { get; } = [];

            public Stack<string> Images { get; } = new();

            public List<(int Step, StepEnd End)> Ends { get; } = [];
        }
    }
}
