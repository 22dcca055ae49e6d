namespace Csmr.Machines.Rows;

/// <summary>Compares names as people write them: <c>Placed At</c> and <c>placed_at</c> both mean <c>placedAt</c>.</summary>
public static class RowNames
{
    /// <summary>Returns a text that is equal for names that are alike.</summary>
    public static string Simplify(string name)
    {
        var kept = name.Length <= 256 ? stackalloc char[name.Length] : new char[name.Length];
        var count = 0;
        foreach (var one in name)
        {
            if (!char.IsWhiteSpace(one) && one is not ('_' or '-' or '\ufeff'))
            {
                kept[count++] = one;
            }
        }

        return new string(kept[..count]).ToUpperInvariant();
    }

    public static bool AreAlike(string one, string other) => Simplify(one) == Simplify(other);

    /// <summary>Returns the equal name, or else the only one that is alike; null if there is neither.</summary>
    public static string? Find(string name, IReadOnlyCollection<string> names)
    {
        if (names.Contains(name))
        {
            return name;
        }

        var simple = Simplify(name);
        return names.Where(one => Simplify(one) == simple).ToArray() is [var only] ? only : null;
    }

    /// <summary>Cuts a value for a message.</summary>
    public static string Shorten(string value)
    {
        const int CharsMax = 60;
        return value.Length <= CharsMax ? value : $"{value[..(char.IsLowSurrogate(value[CharsMax]) ? CharsMax - 1 : CharsMax)]}…";
    }
}
