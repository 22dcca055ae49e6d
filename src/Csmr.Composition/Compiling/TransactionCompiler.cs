using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Csmr.Composition.Compiling.Checks;
using Csmr.Composition.Findings;
using Csmr.Composition.Json;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;

namespace Csmr.Composition.Compiling;

/// <summary>
/// Compiles transactions: operations that callers make up from the exposed ones, in the language of manifests. A transaction is always atomic, and a refusal always rolls
/// back its other steps. Safe for concurrent use.
/// </summary>
public sealed class TransactionCompiler
{
    /// <summary>The name of the operation that takes a transaction as its arguments. No manifest can use it.</summary>
    public const string OperationName = "$transaction";

    /// <summary>The maximum size of a transaction in bytes.</summary>
    public const int BytesMax = 1 << 20;

    /// <summary>The maximum number of steps. Steps whose condition is false for the given values do not count.</summary>
    public const int StepsMax = 64;

    /// <summary>The maximum number of groups that a transaction calls.</summary>
    public const int GroupsMax = 16;

    // Composite operations can have many steps for lists that are short in this call.
    private const int InlinedStepsMax = 1024;
    private const int ExpressionsMax = 5000;
    private const int DepthMax = 80;

    private readonly Plan _plan;
    private readonly OperationIndex _operations;
    private readonly CompiledService[] _services;

    /// <summary>Creates a compiler.</summary>
    /// <param name="plan">The plan with the exposed operations.</param>
    public TransactionCompiler(Plan plan)
    {
        ArgumentNullException.ThrowIfNull(plan);
        _plan = plan;
        _operations = new OperationIndex(plan);
        _services = [.. plan.Operations.GroupBy(static operation => operation.Service).Select(static offered =>
        {
            var service = new CompiledService(offered.Key) { Title = $"service '{offered.Key}'" };
            foreach (var operation in offered)
            {
                service.Set(operation);
            }

            return service;
        })];
    }

    /// <summary>The members of a transaction.</summary>
    public static IReadOnlyList<ParameterDefinition> Parameters { get; } =
    [
        new("steps", ValueType.ListOf(ValueType.Json), "The calls, in order: id, call, with, when, require and onRefusal, as in manifests."),
        new("in", ValueType.Json, "Values for the steps, by names. A step refers to one as $in.name. Their texts are never read as expressions.") { IsOptional = true },
        new("return", ValueType.Json, "The result. Without it, the result has the answer of each step under its id.") { IsOptional = true },
    ];

    /// <summary>The operation that takes a transaction. It has no steps of its own.</summary>
    public static OperationPlan Entry { get; } = new()
    {
        Name = OperationName,
        Service = "",
        Summary = "Executes several operations, all or none.",
        Access = OperationAccess.Update,
        Parameters = Parameters,
        Fields = [new FieldDefinition(OutcomeJson.ResultName, ValueType.Json, "The answer of each step under its id, or what the transaction returns.", IsNullable: true)],
        Consistency = Consistency.Atomic,
        OnRefusal = UndoRule.Undo,
        Steps = [],
    };

    /// <summary>Returns the exposed operations that a transaction calls.</summary>
    /// <param name="utf8Json">The transaction.</param>
    /// <returns>The operations in the order of the steps, with null for unknown ones; none if the text is not a transaction.</returns>
    public IReadOnlyList<OperationPlan?> FindCalls(ReadOnlySpan<byte> utf8Json)
    {
        if (!ArgumentBinder.TryBind(Parameters, utf8Json, out var members, out _))
        {
            return [];
        }

        using var steps = JsonDocument.Parse(members[0].AsJson().ToArray());
        return [.. steps.RootElement.EnumerateArray()
            .Select(static step => step.ValueKind == JsonValueKind.Object && step.TryGetProperty("call", out var call) && call.ValueKind == JsonValueKind.String ? call.GetString()! : "")
            .Select(name => _operations.Find(name))
            .Distinct()];
    }

    /// <summary>Compiles a transaction.</summary>
    /// <param name="utf8Json">A JSON object with the members <see cref="Parameters"/>.</param>
    /// <param name="operation">An operation without parameters. All values are constants in it.</param>
    /// <param name="problem">The first error. Its code is that of an argument or of a finding, and its argument the place in the JSON text: <c>steps[1].with.key</c>.</param>
    /// <returns>Whether there is no error.</returns>
    public bool TryCompile(ReadOnlySpan<byte> utf8Json, [NotNullWhen(true)] out OperationPlan? operation, [NotNullWhen(false)] out ArgumentProblem? problem)
    {
        operation = null;
        if (utf8Json.Length > BytesMax)
        {
            problem = new ArgumentProblem(ArgumentCodes.TooLong, null, $"the transaction has {utf8Json.Length} bytes, but at most {BytesMax} are allowed");
            return false;
        }

        if (!ArgumentBinder.TryBind(Parameters, utf8Json, out var members, out problem))
        {
            return false;
        }

        var findings = new FindingList();
        using var steps = JsonDocument.Parse(members[0].AsJson().ToArray());
        using var given = JsonDocument.Parse(members[1].IsNull ? "{}"u8.ToArray() : members[1].AsJson().ToArray());
        using var answer = members[2].IsNull ? null : JsonDocument.Parse(members[2].AsJson().ToArray());
        if (given.RootElement.ValueKind != JsonValueKind.Object)
        {
            problem = new ArgumentProblem(ArgumentCodes.WrongType, "in", "'in' must be an object with named values");
            return false;
        }

        var values = new GivenValues(given.RootElement);
        operation = Compile(steps.RootElement, values, answer?.RootElement, findings);
        problem = values.AreTooLarge
            ? new ArgumentProblem(ArgumentCodes.TooLong, "in", "the steps use more than 4 MiB of the values under 'in': a value counts each time that a step refers to it")
            : FindError(findings);
        if (operation is null)
        {
            // Only a limited number of findings is stored, and warnings count too.
            problem ??= new ArgumentProblem(FindingCodes.TooComplex.Id, "steps", "the steps have errors, and too many to name; give data under 'in'");
        }

        return problem is null && operation is not null;
    }

    private static ArgumentProblem? FindError(FindingList findings) =>
        findings.HasError && findings.Sorted("").Where(static finding => finding.Severity == Severity.Error).MinBy(static finding => finding.Position.Line) is { } first
            ? new ArgumentProblem(first.Code.Id, first.Position.File, first.Remedy.Length > 0 ? $"{first.Message}; {first.Remedy}" : first.Message)
            : null;

    private OperationPlan? Compile(JsonElement steps, GivenValues values, JsonElement? answer, FindingList findings)
    {
        var reader = new TransactionReader(_operations, findings);
        var nodes = reader.ReadSteps(steps);
        var returned = answer is { } given ? reader.ReadReturn(given) : null;
        if (findings.HasError)
        {
            return null;
        }

        var context = new CompilationContext(findings) { Groups = _plan.Groups };
        Array.ForEach(_services, context.Add);
        var scope = new StepScope(values.Parameters, [.. nodes.Select(static node => node.Id.Value)]) { Given = values };
        if (CompileSteps(nodes, context, scope, findings) is not { } sources)
        {
            return null;
        }

        Expression[] referred = [.. scope.Referred];
        var result = returned is null ? AnswerOfSteps(nodes, scope) : new ExpressionCompiler(scope, findings).Value(returned);
        var called = nodes.Select(node => (node, GetCallee(node)));
        if (result is null || findings.HasError || !UnusedValues.Check(values, called, findings))
        {
            return null;
        }

        var unseen = new UnseenConditions(scope, sources, referred) { Outputs = returned is null ? [] : [result] };
        var operation = Entry with
        {
            Access = scope.Steps.Any(static step => step.Operation.Access == OperationAccess.Update) ? OperationAccess.Update : OperationAccess.Read,
            Parameters = [],
            Fields = [scope.CreateField(OutcomeJson.ResultName, result)],
            Refusals = NamedRefusals.Declare(scope.Steps),
            Steps = unseen.Require(),
            Return = [result],
        };
        operation = MarkOwnSteps(FailingSteps.Mark(operation, context), sources);
        return new TransactionChecks(_plan, findings).Check(operation) ? operation.Expose() : null;
    }

    /// <summary>
    /// An operation of the manifest may hide the answers of its steps, or give one only together with an audit entry. So only unchanged
    /// operations of machines tell theirs.
    /// </summary>
    private OperationPlan MarkOwnSteps(OperationPlan operation, List<StepNode> sources)
    {
        bool[] own = [.. sources.Select(GetCallee).Select(static callee => SingleStepPlans.IsPlain(callee) || callee.IsSpread)];
        var told = operation.Steps.SelectMany(static (step, index) => step.Require is { } rule ? ToldAnswers.FindSteps(index, rule) : [])
            .Where(step => own[step])
            .ToHashSet();
        return operation with
        {
            Steps = [.. operation.Steps.Select((step, at) => step with { IsOfCaller = own[at], TellsAnswer = told.Contains(at) })],
        };
    }

    private OperationPlan GetCallee(StepNode node) => _operations.Find(node.Operation.Value, node.Service.Value)!;

    /// <summary>Compiles the steps into the scope.</summary>
    /// <returns>For each compiled step, the node that it was made for; null if there is an error.</returns>
    private List<StepNode>? CompileSteps(IReadOnlyList<StepNode> nodes, CompilationContext context, StepScope scope, FindingList findings)
    {
        var compiler = new StepCompiler(context, scope, new OperationPromise(Consistency.Atomic, UndoRule.Undo));
        var sources = new List<StepNode>();
        foreach (var node in nodes)
        {
            if (scope.TryFind(node.Id.Value, out _))
            {
                findings.Add(FindingCodes.DefinedTwice, node.Id.Position, $"two steps have the id '{node.Id.Value}'", "give one of them another 'id'");
                return null;
            }

            var before = scope.Steps.Count;
            if (!compiler.Compile(node) || !CheckKeys(node, GetCallee(node), scope.Steps.Skip(before), findings))
            {
                return null;
            }

            sources.AddRange(Enumerable.Repeat(node, scope.Steps.Count - before));
            if (scope.Steps.Count > InlinedStepsMax)
            {
                findings.Add(FindingCodes.TooComplex, node.Operation.Position, $"the called operations have more than {InlinedStepsMax} steps", "call fewer operations");
                return null;
            }
        }

        var expressions = scope.Steps.SelectMany(static step => step.Expressions);
        if (expressions.SelectMany(ExpressionExtensions.All).Take(ExpressionsMax + 1).Count() > ExpressionsMax || expressions.Any(static expression => expression.IsDeeperThan(DepthMax)))
        {
            findings.Add(FindingCodes.TooComplex, nodes[0].Operation.Position, $"the steps have more than {ExpressionsMax} expressions, or nest them deeper than {DepthMax}", "give data under 'in'");
            return null;
        }

        return sources;
    }

    /// <summary>Refuses keys that come from results. Until a result is known, the call would have to hold all keys of its group.</summary>
    private static bool CheckKeys(StepNode node, OperationPlan callee, IEnumerable<StepPlan> steps, FindingList findings)
    {
        foreach (var (step, own) in steps.Zip(callee.Steps))
        {
            foreach (var key in step.Operation.KeyParameters)
            {
                var index = step.Operation.IndexOf(key);
                if (!step.Arguments[index].IsKnownAtStart() && own.Arguments[index].IsKnownAtStart())
                {
                    findings.Add(
                        FindingCodes.KeyNotFromClient, node.Operation.Position, $"argument '{key}' is a key, so it cannot come from the result of a step", "give the key, or read it with a call before the transaction");
                    return false;
                }
            }
        }

        return true;
    }

    /// <summary>Returns the answers of all steps by their ids, as each operation alone would answer.</summary>
    private static RecordExpression AnswerOfSteps(IReadOnlyList<StepNode> nodes, StepScope scope) => Record(scope, nodes.Select(node =>
    {
        scope.TryFind(node.Id.Value, out var answer);
        return new RecordMember(node.Id.Value, answer!.Fields.Count == 0
            ? Record(scope, [new RecordMember(OutcomeJson.ResultName, ConstantExpression.Null)])
            : Record(scope, answer.Fields.Select((field, index) => new RecordMember(index == 0 ? OutcomeJson.ResultName : field.Name, answer.Outputs[index]))));
    }));

    private static RecordExpression Record(StepScope scope, IEnumerable<RecordMember> members)
    {
        RecordMember[] all = [.. members];
        return new RecordExpression(all, ValueType.Record([.. all.Select(member => scope.CreateField(member.Name, member.Expression))]));
    }
}
