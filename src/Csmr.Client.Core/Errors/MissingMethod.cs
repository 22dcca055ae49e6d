using System.Runtime.CompilerServices;

namespace Csmr.Client;

/// <summary>
/// A method that is added to a released interface has a default body, so that the classes of applications still compile and load. That
/// body throws this error.
/// </summary>
internal static class MissingMethod
{
    /// <summary>Names the class and the method that it lacks.</summary>
    public static NotSupportedException Of<TInterface>(TInterface implementation, [CallerMemberName] string method = "")
        where TInterface : class => new($"{implementation.GetType().Name} does not implement {typeof(TInterface).Name}.{method}.");
}
