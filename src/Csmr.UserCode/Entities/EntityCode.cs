using System.Reflection;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Json;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>The class of an entity: as it was written, what the check finds in it, and the copy that counts its steps.</summary>
public sealed class EntityCode
{
    private const int FlawsShownMax = 10;

    private readonly List<CodeFinding> _findings = [];

    /// <summary>Checks the class, and loads its copy.</summary>
    /// <exception cref="MachineCatalogException">Its code cannot be read.</exception>
    internal EntityCode(Type written)
    {
        Written = Running = written;
        if (written.IsAbstract || written.ContainsGenericParameters || StateJson.FindConstructor(written) is null)
        {
            throw Refuse(["It needs a constructor without parameters, and must not be abstract, static or generic."]);
        }

        if (CallLimits.Of(written) is not { Steps: > 0, Bytes: > 0 })
        {
            throw Refuse(["Give StepsMax and BytesMax of [Entity] numbers above 0, or leave them out."]);
        }

        try
        {
            Check = new CodeCheck(written);
            _findings.AddRange(Check.Findings);
            Statics = [.. Check.Statics];
            UseCountedCopy();
        }
        catch (Exception cause) when (Explain(cause) is { } flaw)
        {
            throw Refuse([flaw]);
        }
    }

    public Type Written { get; }

    /// <summary>The places at which replicas could differ, errors first.</summary>
    public IReadOnlyList<CodeFinding> Findings => _findings;

    public bool HasErrors => _findings.Exists(static finding => finding.IsError);

    internal CodeCheck Check { get; }

    internal Type Running { get; private set; }

    /// <summary>The static fields that the running class reads.</summary>
    internal FieldInfo[] Statics { get; private set; }

    /// <summary>Returns the sentence for an exception that a class has caused at its load; null for other exceptions.</summary>
    internal static string? Explain(Exception cause) => cause switch
    {
        TargetInvocationException or TypeInitializationException or FileLoadException when cause.InnerException is { } inner =>
            inner.Message,
        InvalidOperationException or NotSupportedException or ArgumentException or IOException or TypeLoadException
            or MissingMemberException or BadImageFormatException => cause.Message,
        _ => null,
    };

    /// <summary>Makes the exception with these flaws of the class, and with the errors of its code.</summary>
    internal MachineCatalogException Refuse(IEnumerable<string> flaws)
    {
        var all = flaws.Concat(_findings.Where(static one => one.IsError).Select(static one => one.ToString()));
        return new MachineCatalogException($"Entity {Written.Name} cannot be used. {string.Join(' ', Shorten([.. all.Distinct()]))}");
    }

    internal string[] DescribeFindings() => Shorten([.. _findings.Select(static finding => finding.ToString())]);

    private static string[] Shorten(string[] all) =>
        all.Length > FlawsShownMax ? [.. all[..FlawsShownMax], $"{all.Length - FlawsShownMax} more problems follow."] : all;

    private void UseCountedCopy()
    {
        if (BuildLoader.Count(Written, Check.Initializers) is not { } loader)
        {
            return;
        }

        // A library that cannot be rewritten must fail now, and not in a call.
        foreach (var library in Check.Reached.Select(static facts => facts.Method.Module.Assembly).Distinct())
        {
            loader.Find(library.GetName());
        }

        var copies = Array.ConvertAll(Statics, field => loader.Find(field.DeclaringType!).GetField(field.Name, ImpliedCalls.All)!);
        if (FindFilledByProgram(copies) is { } filled)
        {
            var text = $"reads the static field {CodeNames.Of(filled)}, which the program has changed. So its calls have no limits, "
                + "and the next build replays them without these data. Fill the field in its initializer, or use settings.";
            _findings.Add(new CodeFinding(IsError: false, Written.Name, Line: null, text));
            return;
        }

        Running = loader.Find(Written);
        Statics = copies;
    }

    private FieldInfo? FindFilledByProgram(FieldInfo[] copies)
    {
        if (HasErrors || !Libraries.IsOfProgram(Written.Assembly.Location))
        {
            return null;
        }

        using var culture = new InvariantCulture();
        return Statics.Where((field, at) => !Check.MayChange(field) && StaticValues.Differ(field, copies[at])).FirstOrDefault();
    }
}
