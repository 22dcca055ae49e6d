using System.Globalization;
using System.Text;
using System.Text.Json;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Programs;

/// <summary>
/// The answers that a condition has looked at when it was not met. The steps are rolled back, so only the refusal has them: the last line
/// of its message is a JSON object with the fields of each step under its position.
/// </summary>
public static class ToldAnswers
{
    /// <summary>A larger field is left out, because groups keep refusals for repeated calls.</summary>
    public const int FieldBytesMax = 1024;

    /// <summary>Returns the answers of the steps that have made a call fail, by the positions of the steps in the plan.</summary>
    /// <param name="plan">The operation.</param>
    /// <param name="run">Its run.</param>
    /// <returns>Each answer as a JSON object; none if the call has not ended with a condition that was not met.</returns>
    public static IReadOnlyDictionary<int, byte[]> Read(OperationPlan plan, PlanRun run)
    {
        var answers = new SortedDictionary<int, byte[]>();
        if (run.Ending is not { } ending
            || run.Trace.First(step => step.Step == ending.Id).Outcome is not { Code: ProgramRun.NotMet } refusal
            || refusal.Message.Split('\n') is not [_, .., ['{', ..] told])
        {
            return answers;
        }

        foreach (var step in JsonElement.Parse(told, new JsonDocumentOptions { MaxDepth = FieldBytesMax }).EnumerateObject())
        {
            var index = run.Call.PlanSteps[int.Parse(step.Name, CultureInfo.InvariantCulture)];
            var answer = new JsonBuilder().BeginObject();
            foreach (var (position, (field, value)) in plan.Steps[index].Operation.Fields.Zip(step.Value.EnumerateArray()).Index())
            {
                if (value.GetArrayLength() > 0)
                {
                    answer.Member(position == 0 ? OutcomeJson.ResultName : field.Name).Raw(Encoding.UTF8.GetBytes(value[0].GetRawText()));
                }
            }

            answers.Add(index, answer.EndObject().ToUtf8());
        }

        return answers;
    }

    /// <summary>Returns the steps whose answers the condition of a step looks at, and that step.</summary>
    internal static IEnumerable<int> FindSteps(int step, Expression condition) =>
        condition.All().OfType<FieldExpression>().Select(static field => field.Step).Append(step).Distinct().Order();

    /// <summary>Returns the end of the refusal's message; empty if no step tells its answer. Each field is a list with its value.</summary>
    internal static string Write(ProgramRun run, int failed)
    {
        var (told, count) = (new JsonBuilder().BeginObject(), 0);
        foreach (var step in FindSteps(failed, run.Program.Steps[failed].Require!))
        {
            if (run.Program.Steps[step].TellsAnswer && run.GetEnd(step)?.Outcome is { IsDone: true } answer)
            {
                told.Member(step.ToString(CultureInfo.InvariantCulture)).BeginList();
                foreach (var text in answer.Fields.ToArray().Select(static field => new JsonBuilder().Value(field).ToUtf8()))
                {
                    (text.Length <= FieldBytesMax ? told.BeginList().Raw(text) : told.BeginList()).EndList();
                }

                told.EndList();
                count++;
            }
        }

        return count == 0 ? "" : $"\n{Encoding.UTF8.GetString(told.EndObject().ToUtf8())}";
    }
}
