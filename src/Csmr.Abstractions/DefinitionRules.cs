namespace Csmr;

/// <summary>Checks the definitions of machines. Manifests, REST and the documentation rely on these rules.</summary>
public static class DefinitionRules
{
    /// <summary>Finds the rules that a definition breaks.</summary>
    /// <param name="machine">The definition.</param>
    /// <returns>One sentence for each problem; empty if the definition is valid.</returns>
    public static IReadOnlyList<string> Check(MachineDefinition machine)
    {
        var problems = new List<string>();
        if (!IsName(machine.Name))
        {
            problems.Add($"Machine '{machine.Name}': a name is lower-case letters, digits and hyphens, a letter first.");
        }

        if (machine.Operations.Count == 0)
        {
            problems.Add($"Machine '{machine.Name}' has no operation.");
        }

        foreach (var operation in machine.Operations)
        {
            problems.AddRange(Check(operation).Concat(CheckReferences(machine, operation)).Select(problem => $"Operation '{machine.Name}.{operation.Name}': {problem}"));
        }

        foreach (var setting in machine.Settings)
        {
            problems.AddRange(Check(setting).Select(problem => $"Setting '{machine.Name}.{setting.Name}': {problem}"));
        }

        if (machine.Version < MachineDefinition.FirstVersion)
        {
            problems.Add($"Machine '{machine.Name}' has version {machine.Version}; the first one is {MachineDefinition.FirstVersion}.");
        }

        foreach (var (part, since) in ListVersions(machine).Where(entry => entry.Since < MachineDefinition.FirstVersion || entry.Since > machine.Version))
        {
            problems.Add($"{part} exists since version {since}, but machine '{machine.Name}' has the versions {MachineDefinition.FirstVersion} to {machine.Version}.");
        }

        problems.AddRange(FindDuplicates(machine.Settings.Select(static setting => setting.Name))
            .Select(name => $"Machine '{machine.Name}' has two settings '{name}'."));
        return problems;
    }

    private static IEnumerable<string> Check(OperationDefinition operation)
    {
        if (!IsName(operation.Name))
        {
            yield return "a name is lower-case letters, digits and hyphens, a letter first.";
        }

        if (operation.Fields.Count == 0)
        {
            yield return "it has no field; the first one is the result.";
        }

        foreach (var name in FindDuplicates(operation.Parameters.Select(static parameter => parameter.Name)))
        {
            yield return $"two parameters are named '{name}'.";
        }

        foreach (var name in FindDuplicates(operation.Fields.Select(static field => field.Name)))
        {
            yield return $"two fields are named '{name}'.";
        }

        if (operation.Fields.Skip(1).Any(static field => field.Name is "result" or "steps"))
        {
            yield return "only the first field may be named 'result' or 'steps': clients see them beside it.";
        }

        foreach (var problem in operation.Parameters.SelectMany(Check))
        {
            yield return problem;
        }

        var firstOptional = operation.Parameters.TakeWhile(static parameter => !parameter.IsOptional).Count();
        if (operation.Parameters.Skip(firstOptional).Any(static parameter => !parameter.IsOptional))
        {
            yield return "optional parameters come last.";
        }

        if (!IsInOrder(operation.Since, [.. operation.Parameters.Select(static parameter => parameter.Since)])
            || operation.Parameters.Any(parameter => parameter.Since > operation.Since && !parameter.IsOptional))
        {
            yield return "parameters that are newer than the operation must be optional and stand last, in order of their versions.";
        }

        if (!IsInOrder(operation.Since, [.. operation.Fields.Select(static field => field.Since)]) || operation.Fields is [var result, ..] && result.Since > operation.Since)
        {
            yield return "fields that are newer than the operation must stand last, in order of their versions.";
        }

        if (operation.HoldsUntil is { } until && !operation.Fields.Any(field => field.Name == until && ReferenceEquals(field.Type, ValueType.Long)))
        {
            yield return $"the field '{until}', which tells when an answer expires, is no field of type long.";
        }

        foreach (var key in operation.KeyParameters)
        {
            if (!operation.Parameters.Any(parameter => parameter.Name == key && ReferenceEquals(parameter.Type, ValueType.String)))
            {
                yield return $"the key parameter '{key}' is no parameter of type string.";
            }
        }
    }

    // A part without a version is as old as its operation.
    private static bool IsInOrder(int since, int[] parts) => parts.Select(part => Math.Max(part, since)).Aggregate((Last: since, IsSo: true), static (so, part) => (part, so.IsSo && part >= so.Last)).IsSo;

    private static IEnumerable<(string Part, int Since)> ListVersions(MachineDefinition machine) =>
    [
        .. machine.Settings.Select(static setting => ($"Setting '{setting.Name}'", setting.Since)),
        .. machine.Operations.SelectMany(static operation => new[] { ($"Operation '{operation.Name}'", operation.Since) }
            .Concat(operation.Parameters.Select(parameter => ($"Parameter '{parameter.Name}' of '{operation.Name}'", parameter.Since)))
            .Concat(operation.Fields.Select(field => ($"Field '{field.Name}' of '{operation.Name}'", field.Since)))
            .Concat(operation.Refusals.Select(refusal => ($"Refusal '{refusal.Code}' of '{operation.Name}'", refusal.Since)))),
    ];

    private static IEnumerable<string> CheckReferences(MachineDefinition machine, OperationDefinition operation)
    {
        if (operation.Replaces is { } replaced && !(machine.Find(replaced) is { Replaces: null } older && older.Since < operation.Since))
        {
            yield return $"it replaces '{replaced}', which is not the name of an older operation.";
        }

        if (operation is { IsCondition: true, Fields: [var first, ..] } && !ReferenceEquals(first.Type, ValueType.Bool)
            && !(ReferenceEquals(first.Type.Element, ValueType.Bool) && operation.Parameters.Any(static one => one.ItemsMax is not null)))
        {
            yield return "the first field of a condition is a bool.";
        }

        foreach (var refusal in operation.Refusals)
        {
            if (refusal.OnlyAbove is { } limit && (operation.IndexOf(limit.Parameter) < 0
                || !machine.Settings.Any(setting => setting.Name == limit.BytesMaxSetting && ReferenceEquals(setting.Type, ValueType.Long))))
            {
                yield return $"the refusal '{refusal.Code}' needs a parameter '{limit.Parameter}' and a setting '{limit.BytesMaxSetting}' of type long.";
            }
        }
    }

    private static IEnumerable<string> Check(ParameterDefinition parameter)
    {
        if (parameter.Minimum > parameter.Maximum)
        {
            yield return $"parameter '{parameter.Name}' has a minimum above its maximum.";
        }

        if (parameter.Earlier is { } earlier && (earlier.Definition.Name != parameter.Name || !ReferenceEquals(earlier.Definition.Type, parameter.Type)))
        {
            yield return $"parameter '{parameter.Name}' has an earlier definition with another name or type. Use a new parameter instead.";
        }

        if (parameter.BytesMin > parameter.BytesMax)
        {
            yield return $"parameter '{parameter.Name}' has a smallest number of bytes above the largest.";
        }

        if ((parameter.Minimum ?? parameter.Maximum) is not null && parameter.Type.Carrier != ValueKind.Long)
        {
            yield return $"parameter '{parameter.Name}' has a minimum or maximum, but is no integer.";
        }
    }

    private static IEnumerable<string> Check(SettingDefinition setting)
    {
        if (setting.Type.Carrier is not (ValueKind.Bool or ValueKind.Long or ValueKind.String))
        {
            yield return "the type of a setting is string, long or bool.";
        }
        else if (setting.Default.Kind != setting.Type.Carrier)
        {
            yield return "the default is not of the setting's type.";
        }
        else if (setting.Type.Carrier == ValueKind.Long && !(setting.Default.AsLong() >= (setting.Minimum ?? long.MinValue)
            && setting.Default.AsLong() <= (setting.Maximum ?? long.MaxValue)))
        {
            yield return "the default is out of the setting's bounds.";
        }
    }

    private static IEnumerable<string> FindDuplicates(IEnumerable<string> names) =>
        names.GroupBy(static name => name, StringComparer.Ordinal).Where(static group => group.Count() > 1).Select(static group => group.Key);

    internal static bool IsName(string name) =>
        name.Length > 0 && char.IsAsciiLetterLower(name[0])
        && name.All(static character => char.IsAsciiLetterLower(character) || char.IsAsciiDigit(character) || character == '-');
}
