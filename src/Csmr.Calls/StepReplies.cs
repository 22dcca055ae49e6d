using System.Text;
using Csmr.Client;
using Csmr.Composition.Explaining;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Machines.Messages;

namespace Csmr.Calls;

/// <summary>Describes the steps of a call for its caller.</summary>
internal static class StepReplies
{
    private const int TextCharsMax = 500;

    /// <summary>Makes one entry for each step, but none for items of a list that the client has not given.</summary>
    /// <param name="call">The call.</param>
    /// <param name="isWhole">Whether all steps have had their effect or none. Else the caller needs the states of hidden steps too.</param>
    /// <param name="rest">The state of steps that the run has not reached.</param>
    /// <param name="sent">The state of a step that was sent and not answered.</param>
    public static StepReply[] Of(Call call, bool isWhole, string rest = "not-reached", string sent = "unknown")
    {
        var replies = new StepReply[call.Plan.Steps.Count];
        var (count, told) = (0, FindTold(call));
        for (var i = 0; i < replies.Length; i++)
        {
            var trace = call.Run.GetTrace(i);
            if (call.Plan.Steps[i].Item > 0 && trace.State == StepState.Skipped && !call.Run.Call.PlanSteps.Contains(i))
            {
                continue;
            }

            var state = trace.State switch
            {
                StepState.Skipped => "skipped",
                StepState.Done => "done",
                StepState.Refused => "refused",
                StepState.Faulted => "fault",
                StepState.Undone => "undone",
                StepState.Sent => sent,
                _ => trace.EndedBy is null ? rest : "not-reached",
            };
            if (call.Hidden?[i] == true)
            {
                replies[count++] = Hide(call, i, trace, isWhole ? null : state, told?.GetValueOrDefault(i));
                continue;
            }

            replies[count++] = call.IsExplained
                ? Explain(call, i, trace, state, told?.GetValueOrDefault(i))
                : new StepReply
                {
                    Step = trace.Step,
                    Group = trace.Group?.Name ?? "",
                    Slot = call.GetSlot(i),
                    State = state,
                    Answer = told?.GetValueOrDefault(i) ?? [],
                    Code = trace.State == StepState.Refused ? FindEndingCode(call, call.Plan.Steps[i], trace.Outcome!) : "",
                };
        }

        return count == replies.Length ? replies : replies[..count];
    }

    /// <summary>The sentence of a call's refusal or fault. That of a hidden step may quote its state or its arguments.</summary>
    public static string DescribeFailure(Call call, Outcome failed)
    {
        var step = call.Run.Ending;
        if (call.Hidden is not { } hidden || NamedCalls.IsRefusal(failed) || Outbox.IsNoRoom(failed)
            || (step is not null && !hidden[call.Plan.Steps.Index().First(one => one.Item.Id == step.Id).Index]))
        {
            return MessageOf(call, step, failed);
        }

        var code = NamedRefusals.GetCode(step, failed);
        var meaning = step?.Operation.Refusals.FirstOrDefault(declared => declared.Code == code)?.Summary;
        var subject = step is null ? "The call" : $"Step '{step.Id}'";
        return $"{subject} {(failed.Kind == OutcomeKind.Refused ? "was refused" : "failed")} ({code}). {meaning}".TrimEnd();
    }

    /// <summary>The end of the sentence of a call's refusal: the answers that have not met a condition.</summary>
    public static string DescribeTold(Call call) => string.Concat(FindTold(call)?.Select(told =>
        $" Step '{call.Plan.Steps[told.Key].Id}' answered {Shorten(Encoding.UTF8.GetString(told.Value))}.") ?? []);

    private static IReadOnlyDictionary<int, byte[]>? FindTold(Call call) =>
        call.Run.Ending is not null && call.Plan.Steps.Any(static step => step.TellsAnswer) ? ToldAnswers.Read(call.Plan, call.Run) : null;

    /// <summary>The sentence of a refusal or fault. Groups do not know how the manifest writes the condition of a step.</summary>
    private static string MessageOf(Call call, StepPlan? step, Outcome failed) => step switch
    {
        { Require: { } condition } when failed.Code == ProgramRun.NotMet =>
            $"Step '{step.Id}' does not meet its condition{Quote(call, " ", condition)}.",
        null => failed.Message,
        _ when !IsNamed(call.Plan, step) || failed.Code is ProgramRun.InvalidArgument or ProgramRun.Overflow => failed.Message,
        _ when failed.Kind != OutcomeKind.Refused => $"Step '{step.Id}' failed: {failed.Message}",
        _ => $"Step '{step.Id}' was refused ({failed.Code}): {failed.Message}",
    };

    private static string? Quote(Call call, string lead, Expression condition) =>
        call.HidesConditions ? null : lead + Shorten(ExpressionText.Of(condition, call.Plan));

    private static bool IsNamed(OperationPlan plan, StepPlan step) =>
        step.RefuseAs is not null
        || (plan.Steps.Count > 1 && !plan.IsSpread && !IsMethod(plan, step));

    // The author of a C# method has written no steps.
    private static bool IsMethod(OperationPlan plan, StepPlan step) => step.Operation.PassesStates && step.Id == plan.Name;

    // Several steps can be refused. The code shows the one whose refusal is the answer.
    private static string FindEndingCode(Call call, StepPlan step, Outcome refusal) =>
        IsNamed(call.Plan, step) && ReferenceEquals(call.Run.Ending, step) ? NamedRefusals.GetCode(step, refusal) : "";

    // A transaction tells only the answers of calls that its caller has written. A key from another step shows in the step's group.
    private static StepReply Hide(Call call, int index, in StepTrace trace, string? state, byte[]? told)
    {
        var step = call.Plan.Steps[index];
        var ending = call.Run.Ending?.Id == step.Id ? trace.Outcome : null;
        var showsPlace = step.When is null && step.Arguments.All(static argument => argument.IsKnownAtStart());
        return new StepReply
        {
            Step = trace.Step,
            Group = showsPlace ? trace.Group?.Name ?? "" : "",
            Slot = showsPlace ? call.GetSlot(index) : 0,
            State = ending is null ? state ?? "hidden" : ending.Kind == OutcomeKind.Refused ? "refused" : "fault",
            Call = call.IsExplained ? $"{step.Service}.{step.Operation.Name}" : "",
            Answer = told ?? [],
            Code = ending is null ? "" : NamedRefusals.GetCode(step, ending),
        };
    }

    private static StepReply Explain(Call call, int index, in StepTrace trace, string state, byte[]? told)
    {
        var step = call.Plan.Steps[index];
        var answer = WireWriter.Begin();
        if (trace.Outcome is { IsDone: true } outcome)
        {
            OutcomeJson.Write(step.Operation.PassesStates ? [step.Operation.Fields[0]] : step.Operation.Fields, outcome, answer);
        }

        return new StepReply
        {
            Step = trace.Step,
            Group = trace.Group?.Name ?? "",
            Slot = call.GetSlot(index),
            State = state,
            AnsweredAfterMs = trace.Outcome is null ? 0 : call.GetAnsweredAfterMs(index),
            Call = $"{step.Service}.{step.Operation.Name}",
            Answer = answer.Finish() is { Length: > 0 } given ? given : told ?? [],
            Code = trace.Outcome is { IsDone: false } failed ? NamedRefusals.GetCode(step, failed) : "",
            Detail = trace switch
            {
                { Outcome.IsDone: false } => MessageOf(call, step, trace.Outcome!),
                { State: StepState.Undone } => $"Rolled back, because step '{call.Run.Ending?.Id}' ended the operation.",
                { State: StepState.Skipped } => $"The condition does not hold{Quote(call, ": ", step.When!) ?? "."}",
                { EndedBy: { } cause } => $"Step '{cause}' ended the operation.",
                _ => "",
            },
        };
    }

    // The conditions of a transaction contain the caller's values, which can be large.
    private static string Shorten(string text) => text.Length <= TextCharsMax
        ? text
        : $"{text[..(char.IsHighSurrogate(text[TextCharsMax - 1]) ? TextCharsMax - 1 : TextCharsMax)]}…";
}
