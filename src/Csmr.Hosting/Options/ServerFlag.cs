namespace Csmr.Hosting.Options;

/// <summary>A flag of the server. Its texts mark code as Markdown does.</summary>
/// <param name="Name">The name, without the leading hyphens.</param>
/// <param name="Value">What stands for its value.</param>
/// <param name="Default">What holds without the flag.</param>
/// <param name="Meaning">What it does, without a full stop at the end.</param>
/// <param name="Page">The page that says more; null for none.</param>
internal sealed record ServerFlag(string Name, string Value, string Default, string Meaning, string? Page = null);
