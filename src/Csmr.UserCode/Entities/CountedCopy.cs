using System.Reflection;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Checks;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Entities;

/// <summary>The copy of a class's code that counts its steps. Code without a file is its own copy.</summary>
internal sealed class CountedCopy
{
    private readonly Type _written;
    private readonly CodeCheck _check;
    private readonly BuildLoader? _loader;

    public CountedCopy(Type written, CodeCheck check)
    {
        _written = written;
        _check = check;
        _loader = BuildLoader.Count(written, check.Initializers);

        // A library that cannot be rewritten must fail now, and not in a call.
        foreach (var library in check.Reached.Select(static facts => facts.Method.Module.Assembly).Distinct())
        {
            _loader?.Find(library.GetName());
        }
    }

    public Type Find(Type type) => _loader?.Find(type) ?? type;

    public FieldInfo Find(FieldInfo field) => Find(field.DeclaringType!).GetField(field.Name, ImpliedCalls.All)!;

    /// <summary>Finds a static field that the code reads, and into which the program has put data that the copy lacks.</summary>
    public FieldInfo? FindFilledByProgram()
    {
        if (_loader is null || _check.Findings.Any(static one => one.IsError) || !Libraries.IsOfProgram(_written.Assembly.Location))
        {
            return null;
        }

        using var culture = new InvariantCulture();
        return _check.Statics.FirstOrDefault(field => !_check.MayChange(field) && StaticValues.Differ(field, Find(field)));
    }
}
