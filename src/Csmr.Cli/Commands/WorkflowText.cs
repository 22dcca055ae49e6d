using System.Globalization;
using Csmr.Administration.Status;

namespace Csmr.Cli.Commands;

/// <summary>Prints workflows for people.</summary>
internal static class WorkflowText
{
    private const int DataCharsMax = 200;

    public static void PrintList(Screen screen, WorkflowsAnswer answer)
    {
        var counts = answer.Counts.Where(static pair => pair.Value > 0).Select(static pair => $"{pair.Value} {pair.Key}");
        screen.Print(string.Join(", ", counts.DefaultIfEmpty("no instances")));
        foreach (var work in answer.Ready)
        {
            screen.Print($"  {work.Kind} {Name(work.Name, work.Version)}: {work.Count} ready since {Format(work.SinceMs)}");
        }

        if (answer.Stuck is { } stuck)
        {
            screen.Print($"stuck steps: {stuck.Count}");
            PrintWork(screen, stuck.Oldest, static work => $"{work.Instance}: ");
        }

        if (answer.Instances.Count > 0)
        {
            Columns.Print(screen, [["ID", "WORKFLOW", "STATUS", "STARTED", "CHANGED"], .. answer.Instances.Select(ToRow)]);
        }

        if (answer.Next is { } next)
        {
            screen.Print($"more: add --from={next}");
        }
    }

    public static void PrintInstance(Screen screen, WorkflowAnswer answer)
    {
        var one = answer.Instance;
        screen.Print($"{one.Key}: {Name(one.Name, one.Version)}, {one.Status}");
        (string Name, string? Text)[] facts =
        [
            ("started", Format(one.CreatedAtMs)),
            ("begins", one.StartAtMs is { } atMs ? Format(atMs) : null),
            ("parent", one.Parent),
            ("input", one.Input),
            ("custom status", one.CustomStatus),
            ("output", one.Output),
        ];
        foreach (var (name, text) in facts.Where(static fact => fact.Text is not null))
        {
            screen.Print($"  {name}: {Shorten(text!)}");
        }

        PrintFailure(screen, one.Failure);
        PrintWork(screen, answer.Work ?? [], static _ => "open: ");
        PrintHistory(screen, answer.Events);
        if (answer.Next is { } next)
        {
            screen.Print($"more: add --from={next}");
        }
    }

    public static void PrintSettings(Screen screen, WorkflowSettingsAnswer answer)
    {
        screen.Print($"keepSeconds: {answer.KeepSeconds}");
        screen.Print($"historyBytesMax: {answer.HistoryBytesMax}");
    }

    private static void PrintWork(Screen screen, IEnumerable<OpenWork> open, Func<OpenWork, string> begin)
    {
        foreach (var work in open)
        {
            var title = $"{work.Kind} {(work.Id is { } id ? $"#{id} " : "")}{Name(work.Name, work.Version)}";
            var state = work.NextAtMs is { } atMs ? $"paused until {Format(atMs)}" : work.State;
            screen.Print($"  {begin(work)}{title}, {state}, offered {Format(work.SinceMs)}, takes: {work.Takes}");
            if (work.Reason is { } reason)
            {
                screen.Print($"    {work.FailedTakes} without a result: {reason}");
            }
        }
    }

    private static string[] ToRow(ListedWorkflow one) =>
        [one.Key, Name(one.Name, one.Version), one.Status, Format(one.CreatedAtMs), Format(one.UpdatedAtMs)];

    private static void PrintFailure(Screen screen, WorkflowFailure? outermost)
    {
        for (var failure = outermost; failure is not null; failure = failure.InnerFailure)
        {
            screen.Print($"  {(ReferenceEquals(failure, outermost) ? "failure" : "caused by")}: {Describe(failure)}");
            foreach (var line in failure.StackTrace?.Split('\n', StringSplitOptions.TrimEntries) ?? [])
            {
                screen.Print($"    {line}");
            }
        }
    }

    // A result has only the number of its task. A turn is no step of the workflow's code.
    private static void PrintHistory(Screen screen, IReadOnlyList<WorkflowStep> events)
    {
        var names = events.Where(static one => one.Type is "task-scheduled" or "child-started")
            .ToLookup(static one => one.Id, static one => one.Name);
        Columns.Print(screen, events.Where(static one => one.Type != "turn").Select(ToCells));

        string[] ToCells(WorkflowStep step)
        {
            var isNumbered = step.Type.Split('-')[0] is "task" or "child" or "timer";
            string?[] details =
            [
                isNumbered ? $"#{step.Id}" : null,
                isNumbered ? step.Name ?? names[step.Id].FirstOrDefault() : step.Name,
                step.Undone == true ? "(rewound)" : null,
                step.Status,
                step.Instance is { } other ? $"({other})" : null,
                step is { Type: "timer-created", DueMs: { } dueMs } ? $"for {Format(dueMs)}" : null,
                step.Failure is { } failure ? Shorten(Describe(failure)) : null,
                step is { Failure: null, Data: { } data } ? Shorten(data) : null,
            ];
            return [step.AtMs is { } atMs ? Format(atMs) : "", step.Type, string.Join(' ', details.OfType<string>())];
        }
    }

    private static string Describe(WorkflowFailure failure) => $"{failure.ErrorType}: {failure.ErrorMessage}";

    private static string Name(string name, string? version) => string.IsNullOrEmpty(version) ? name : $"{name} version {version}";

    private static string Shorten(string text) =>
        text.Length <= DataCharsMax ? text : $"{text[..(DataCharsMax - (char.IsHighSurrogate(text[DataCharsMax - 1]) ? 1 : 0))]}…";

    // A timer can have any time.
    private static string Format(long ms) => DateTimeOffset
        .FromUnixTimeMilliseconds(Math.Clamp(ms, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()))
        .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
