#if NET8_0
namespace System.Runtime.CompilerServices;

/// <summary>The compiler finds this attribute by its name.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class OverloadResolutionPriorityAttribute(int priority) : Attribute
{
    public int Priority => priority;
}
#endif
