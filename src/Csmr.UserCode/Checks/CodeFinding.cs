using Csmr.UserCode.Entities;

namespace Csmr.UserCode.Checks;

/// <summary>A place in an entity's code at which replicas could differ.</summary>
/// <param name="IsError">Whether a server refuses the code. Otherwise it is a warning.</param>
/// <param name="Method">The method, such as <c>Account.Deposit</c>.</param>
/// <param name="Line">Its line; null without symbols.</param>
/// <param name="Text">The rest of the sentence, and the advice.</param>
public sealed record CodeFinding(bool IsError, string Method, SourceLine? Line, string Text)
{
    /// <summary>Whether it only tells of something that the groups make safe by themselves.</summary>
    internal bool IsHint { get; init; }

    /// <summary>Lists findings, errors first. A doubt is an error too, unless an earlier release has compiled the class.</summary>
    internal static IEnumerable<CodeFinding> Judge(IEnumerable<CodeFinding> findings, Type written) =>
        (CodeRules.GetLevel(written) < Levels.RefusesDoubts ? findings : findings.Select(static one => one with { IsError = !one.IsHint }))
        .Distinct().OrderBy(static finding => !finding.IsError);

    public override string ToString() => Line is null ? $"{Method} {Text}" : $"{Method} ({Line}) {Text}";
}

/// <summary>A line of a source file, with the path that the compiler had.</summary>
public sealed record SourceLine(string File, int Number)
{
    public override string ToString() => $"{File.Split('/', '\\')[^1]}:{Number}";
}
