using System.Reflection;
using Csmr.UserCode.Messages;

namespace Csmr.UserCode.Checks;

/// <summary>What one method does, without the methods that it calls.</summary>
internal sealed class MethodFacts(MethodBase method)
{
    public MethodBase Method => method;

    public List<Instruction> Code { get; } = Instructions.Read(method);

    public ValueFlow Flow => field ??= new ValueFlow(method, Code);

    /// <summary>The methods that it calls, or that .NET may call for it.</summary>
    public List<MethodBase> Calls { get; } = [];

    public List<Flaw> Flaws { get; } = [];

    public List<RefusalDefinition> Refusals { get; } = [];

    /// <summary>The names that it gives to <see cref="Csmr.Entities.EntityContext.CallLater"/>.</summary>
    public List<string> LaterCalls { get; } = [];

    /// <summary>The machines to which it sends messages or jobs.</summary>
    public List<string> Receivers { get; } = [];

    public List<SentMessage> Messages { get; } = [];

    public List<PayloadSite> Payloads { get; } = [];

    /// <summary>Whether it may delete its entity.</summary>
    public bool Deletes { get; set; }

    /// <summary>The static fields of the user's code that it reads.</summary>
    public List<FieldInfo> Statics { get; } = [];

    /// <summary>Whether its result depends on the log entry: it uses the time or random numbers.</summary>
    public bool NeedsEntry { get; set; }

    /// <summary>Whether it lets .NET run members of a type that is known only then.</summary>
    public bool Reflects { get; set; }

    /// <summary>Its first call that depends on the server's order of texts.</summary>
    public Site? ComparesTexts { get; set; }

    public IEnumerable<Site> Sites => Enumerable.Range(0, Code.Count).Select(at => new Site(this, at));
}

/// <summary>An instruction in a method. As the source of a value, it may also be a parameter (<see cref="ValueFlow"/>).</summary>
internal sealed record Site(MethodFacts In, int At)
{
    public Instruction Instruction => At >= 0 && At < In.Code.Count ? In.Code[At] : default;

    public object? Operand => Instruction.Operand;

    /// <summary>Whether its instruction's name begins with one of these.</summary>
    public bool Is(params ReadOnlySpan<string> names) => Instruction.Is(names);

    /// <summary>Lists where a value that it takes may come from. The object of a call is the first one.</summary>
    public IEnumerable<Site> ListSources(int position) => In.Flow.ListSources(At, position).Select(source => new Site(In, source));

    /// <summary>Lists the sources of an argument of its call. There are none if the method is only named, as for a delegate.</summary>
    public IEnumerable<Site> ListSources(ParameterInfo parameter) => Operand is MethodBase called && called == parameter.Member
        ? ListSources(parameter.Position + (called.IsStatic || Is("newobj") ? 0 : 1))
        : [];

    /// <summary>The text, number or <c>typeof</c> that it gives; null if it computes its value.</summary>
    public object? Constant => Operand is MethodBase { Name: nameof(Type.GetTypeFromHandle) } ? ListSources(0).FirstOrDefault()?.Operand
        : Is("ldstr") ? Operand
        : Is("ldc.i4") ? Instruction.Number
        : null;
}

/// <summary>Something that a method does, and that may make replicas differ.</summary>
/// <param name="Site">Where.</param>
/// <param name="Verb">What it does, such as <c>uses</c>.</param>
/// <param name="Member">With what, such as <c>DateTime.UtcNow</c>.</param>
/// <param name="Advice">What to do.</param>
internal sealed record Flaw(Site Site, string Verb, string Member, Advice Advice);
