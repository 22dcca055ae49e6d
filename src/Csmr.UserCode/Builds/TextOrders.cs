using System.Globalization;

namespace Csmr.UserCode.Builds;

/// <summary>
/// G10: .NET compares texts by their characters' numbers, or with the library ICU. It chooses that for a whole process, so a call cannot.
/// </summary>
public static class TextOrders
{
    public const string Ordinal = "ordinal";

    /// <summary>The order of this process: <c>ordinal</c>, or such as <c>ICU 153.120</c>.</summary>
    public static string OfServer { get; } = Describe(CultureInfo.InvariantCulture.CompareInfo);

    /// <summary>Says how a server gets an order.</summary>
    public static string Advise(string order) => order == Ordinal
        ? "Set DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1"
        : "Set DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=0, with the version of ICU that the group has had";

    private static string Describe(CompareInfo texts) => texts.Compare("a", "B") > 0
        ? Ordinal
        : $"ICU {string.Join('.', BitConverter.GetBytes(texts.Version.FullVersion).AsSpan().TrimEnd((byte)0).ToArray())}";
}
