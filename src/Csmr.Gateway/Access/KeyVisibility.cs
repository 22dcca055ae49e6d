namespace Csmr.Gateway.Access;

/// <summary>Decides whether a status may show the keys of services to its caller.</summary>
internal static class KeyVisibility
{
    /// <summary>A caller that may download checkpoints can read all keys anyway.</summary>
    public static bool MaySeeKeys(this HttpContext context) =>
        context.Features.Get<CallerIdentity>()?.Principal?.MayAdminister(AdministrationArea.Checkpoints) != false;

    /// <summary>A caller that may move keys needs the borders of their ranges to move them back.</summary>
    public static bool MaySeeBorders(this HttpContext context) =>
        context.MaySeeKeys() || context.Features.Get<CallerIdentity>()!.Principal!.MayAdminister(AdministrationArea.Members);
}
