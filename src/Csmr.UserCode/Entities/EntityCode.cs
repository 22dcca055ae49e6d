using System.Reflection;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Json;
using Csmr.UserCode.Operations;

namespace Csmr.UserCode.Entities;

/// <summary>The class of an entity: as it was written, what the check finds in it, and the copy that counts its steps.</summary>
public sealed class EntityCode
{
    private const int FlawsShownMax = 10;

    private List<CodeFinding> _findings = [];

    /// <summary>Checks the class, and loads its copy.</summary>
    /// <exception cref="MachineCatalogException">Its code cannot be read.</exception>
    internal EntityCode(Type written)
    {
        Written = Running = written;
        if (written.IsAbstract || written.ContainsGenericParameters || StateJson.FindConstructor(written) is null)
        {
            throw Refuse(["It needs a constructor without parameters, and must not be abstract, static or generic."]);
        }

        if (MeterLimits.Of(written) is not { Steps: > 0, Bytes: > 0 })
        {
            throw Refuse(["Give StepsMax and BytesMax of [Entity] numbers above 0, or leave them out."]);
        }

        try
        {
            Check = new CodeCheck(written);
            Operations = OperationClasses.ReadOf(written);
            var ofOperations = Operations.Where(code => code.ListRunBy(written).Any()).SelectMany(static code => code.Findings);
            _findings.AddRange(CodeFinding.Judge(Check.Findings.Concat(ofOperations), written));

            // An operation may put a static object into the state.
            Statics = [.. Check.Statics.Union(Operations.SelectMany(static code => code.Check.Statics))];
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

    /// <summary>The classes of its assembly whose operations take it.</summary>
    internal OperationCode[] Operations { get; }

    /// <inheritdoc cref="CodeCheck.ComparesTexts"/>
    internal bool ComparesTexts => Check.ComparesTexts || Array.Exists(Operations, static code => code.Check.ComparesTexts);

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

    /// <summary>Returns the same class in the copy of other code.</summary>
    internal EntityCode In(CountedCopy copy)
    {
        var code = (EntityCode)MemberwiseClone();
        code.Use(copy);
        return code;
    }

    internal string[] DescribeFindings() => Shorten([.. _findings.Select(static finding => finding.ToString())]);

    private static string[] Shorten(string[] all) =>
        all.Length > FlawsShownMax ? [.. all[..FlawsShownMax], $"{all.Length - FlawsShownMax} more problems follow."] : all;

    private void UseCountedCopy()
    {
        var copy = new CountedCopy(Written, Check);
        if (copy.FindFilledByProgram() is { } filled)
        {
            var text = $"reads the static field {CodeNames.Of(filled)}, which the program has changed. So its calls have no limits, "
                + "and the next build replays them without these data. Fill the field in its initializer, or use settings.";
            _findings = [.. CodeFinding.Judge([.. _findings, new CodeFinding(IsError: false, Written.Name, Line: null, text)], Written)];
            return;
        }

        Use(copy);
    }

    private void Use(CountedCopy copy)
    {
        Running = copy.Find(Written);
        Statics = Array.ConvertAll(Statics, copy.Find);
    }
}
