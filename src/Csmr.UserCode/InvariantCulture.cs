using System.Globalization;
using Csmr.Machines;

namespace Csmr.UserCode;

/// <summary>Runs the user's code under the invariant culture until it is disposed, because servers may have different cultures.</summary>
internal readonly struct InvariantCulture : IDisposable
{
    private readonly CultureInfo _own = CultureInfo.CurrentCulture;
    private readonly CultureInfo _ofMessages = CultureInfo.CurrentUICulture;

    public InvariantCulture()
        : this(withMessages: true)
    {
    }

    /// <summary>Below <see cref="Replay.ExactValues"/>, messages and resources have the server's language.</summary>
    public InvariantCulture(bool withMessages) =>
        Set(CultureInfo.InvariantCulture, withMessages ? CultureInfo.InvariantCulture : _ofMessages);

    public void Dispose() => Set(_own, _ofMessages);

    private static void Set(CultureInfo culture, CultureInfo ofMessages)
    {
        if (!ReferenceEquals(CultureInfo.CurrentCulture, culture))
        {
            CultureInfo.CurrentCulture = culture;
        }

        if (!ReferenceEquals(CultureInfo.CurrentUICulture, ofMessages))
        {
            CultureInfo.CurrentUICulture = ofMessages;
        }
    }
}
