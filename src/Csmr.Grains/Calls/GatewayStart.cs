namespace Csmr.Grains.Calls;

/// <summary>The start of this gateway. It is over when the gateway was ready once, or has waited long enough.</summary>
internal sealed class GatewayStart
{
    private volatile bool _isOver;

    public bool IsOver => _isOver;

    public void End() => _isOver = true;
}
