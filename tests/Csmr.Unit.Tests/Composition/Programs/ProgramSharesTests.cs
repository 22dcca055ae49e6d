using Csmr.Composition.Plans;
using Csmr.Composition.Programs;

namespace Csmr.Unit.Tests.Composition.Programs;

/// <summary>M15: a group does with its share what it does with the whole program.</summary>
public sealed class ProgramSharesTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Share_HasTheOwnSteps_AndTheOrderOfAll(bool rollsStepsBack)
    {
        for (var seed = 0; seed < 1_500; seed++)
        {
            var call = new RandomCall(seed, rollsStepsBack, Levels.Newest);
            var whole = CompositeProgram.Read(CompositeCall.Of(call.Plan, call.Arguments).Program.ToBytes());
            foreach (var (group, bytes) in ProgramShares.Write(whole).Index())
            {
                var share = CompositeProgram.Read(bytes);

                Assert.Equal(DescribeOrder(whole), DescribeOrder(share));
                Assert.Equal(whole.Steps.Select(step => step.Group != group), share.Steps.Select(ProgramShares.IsOutline));

                // With the other steps put back, the bytes are the same.
                ProgramStep[] joined = [.. share.Steps.Zip(whole.Steps, (own, other) => own.Group == group ? own : other)];
                Assert.Equal(whole.ToBytes(), new CompositeProgram(share.GroupCount, joined, share.IsUndoable).ToBytes());
            }
        }
    }

    [Fact]
    public void Shares_HaveEachArgumentOnce()
    {
        const int Groups = 64;
        const int Steps = 1000;
        var value = new ProgramArgument(new ConstantExpression(Value.Of(new string('v', 1000)), ValueType.String), null);
        var step = new ProgramStep { Group = 0, Id = "", Service = "", Operation = "put", Arguments = [value], NamesItsState = true };
        var whole = new CompositeProgram(Groups, [.. Enumerable.Range(0, Steps).Select(at => step with { Group = at % Groups })]);

        var bytes = ProgramShares.Write(whole).Sum(static share => share.Length);

        Assert.InRange(bytes, whole.ToBytes().Length, whole.ToBytes().Length + (Groups * Steps * 4));
    }

    private static IEnumerable<string> DescribeOrder(CompositeProgram program) => program.Steps.Select((step, at) =>
        $"{step.Group} [{string.Join(' ', program.AwaitedBy(at))}] {program.IsFirstPhase(at)} {step.OnRefusal} {step.TellsAnswer}");
}
