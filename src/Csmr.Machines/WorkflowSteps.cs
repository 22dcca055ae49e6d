namespace Csmr.Machines;

/// <summary>The names on which the machine <c>workflow</c>, the compiler of manifests and the task hub agree.</summary>
public static class WorkflowSteps
{
    /// <summary>The service of the hub's operations. No manifest can use this name.</summary>
    public const string Service = "$workflows";

    /// <summary>An activity whose name begins with this is an operation of the cluster.</summary>
    public const string OperationPrefix = "csmr:";

    /// <summary>The machine's operation that stores the answer of such an activity.</summary>
    public const string Record = "record-operation";

    /// <summary>Its parameter for the answer.</summary>
    public const string Answer = "answer";

    /// <summary>The machine's operation that gives an instance an event.</summary>
    public const string Accept = "accept";

    /// <summary>Its second name in the hub's plan, for starts and raised events. A full group refuses these.</summary>
    public const string AcceptData = "accept-data";

    /// <summary>The most bytes of the arguments of a call.</summary>
    public const int ArgumentsBytesMax = 6 << 20;

    /// <summary>Names an argument of <see cref="Record"/> among those of the called operation.</summary>
    public static string NameOwnArgument(string name) => $"${name}";

    public static bool IsOwnArgument(string name) => name.StartsWith('$');

    /// <summary>Names the operation that asks one of the service's groups for a hint.</summary>
    public static string NameHint(string operation, GroupId group) => $"{operation}@{group.Name}";
}
