using System.Globalization;

namespace Csmr.UserCode;

/// <summary>Runs the user's code under the invariant culture until it is disposed, because servers may have different cultures.</summary>
internal readonly struct InvariantCulture : IDisposable
{
    private readonly CultureInfo _own = CultureInfo.CurrentCulture;

    public InvariantCulture() => Set(CultureInfo.InvariantCulture);

    public void Dispose() => Set(_own);

    private static void Set(CultureInfo culture)
    {
        if (!ReferenceEquals(CultureInfo.CurrentCulture, culture))
        {
            CultureInfo.CurrentCulture = culture;
        }
    }
}
