using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json;
using Csmr.Client;
using Csmr.DurableTask;
using Csmr.Mutation;

namespace Csmr.Unit.Tests.Entities.Generated;

/// <summary>
/// Sends values of generated types over each border of an entity, with any client. A value arrives as it was, or the sender's call fails.
/// </summary>
internal sealed class BorderWalk
{
    private const int Types = 12;

    private readonly Shape[] _shapes;
    private readonly Assembly _build;
    private int _keys;

    /// <summary>Writes the library with the entities.</summary>
    public BorderWalk(int seed, string path)
    {
        var maker = new ShapeMaker(new Random(seed)) { IsForCalls = true };
        _shapes = [.. Enumerable.Range(0, Types).Select(_ => maker.Next(depth: 2))];
        var source = $"{ShapeMaker.Library}{maker.Declarations}{string.Concat(_shapes.Select(WriteEntity))}";
        SourceAssembly.Write(path, source, isOptimized: seed % 2 == 0, typeof(CsmrClassAttribute).Assembly.Location);
        _build = new AssemblyLoadContext(name: null).LoadFromAssemblyPath(path);
        var services = string.Concat(Enumerable.Range(0, Types).Select(static at => $"e{at}: {{machine: e{at}}}, "));
        Manifest = $$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: borders}
            assemblies: ['{{path}}']
            defaults: {f: 0}
            services: { {{services}}jobs: {machine: queue}, workflows: {machine: workflow} }
            expose: [{{string.Concat(Enumerable.Range(0, Types).Select(static at => $"e{at}, "))}}jobs, workflows]
            """;
    }

    public string Manifest { get; }

    /// <summary>Returns the borders that a value has passed.</summary>
    /// <param name="client">The client.</param>
    /// <param name="untilAsync">Waits until a condition holds, while the cluster delivers.</param>
    public async Task<ISet<string>> RunAsync(ICsmrCaller client, Func<Func<Task<bool>>, Task> untilAsync)
    {
        var passed = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var (at, shape) in _shapes.Index())
        {
            for (var n = 1; n <= 3; n++)
            {
                var trip = new Trip(client, _build, at, n + at, untilAsync);
                foreach (var (border, cross) in trip.ListBorders())
                {
                    var arrived = await TryAsync(() => cross($"k{++_keys}"), shape);
                    Assert.True(arrived is null || arrived == trip.Sent, $"The {border} of {shape.Type} was {trip.Sent}, and is {arrived}");
                    passed.UnionWith(arrived is null ? [] : [border]);
                }
            }
        }

        return passed;
    }

    private static async Task<string?> TryAsync(Func<Task<string>> cross, Shape shape)
    {
        try
        {
            return await cross();
        }
        catch (Exception cause) when (shape.MayBeRefused && cause is ArgumentException or CsmrException { Certainty: Certainty.NotDone })
        {
            return null;
        }
    }

    private static string WriteEntity(Shape shape, int at) => $$"""
        public sealed record Box{{at}}({{shape.Type}} Value)
        {
            public static Box{{at}} Make(int n) => new({{shape.Make("n")}});
            public override string ToString() => $"({Show(Value)})";
            static string Show({{shape.Type}} value) => {{shape.Show("value")}};
        }
        [Creates, Entity] public sealed class E{{at}}
        {
            private string _seen = "";
            [Read] public string Argument(Box{{at}} box) => box.ToString();
            [Read] public Box{{at}} Result(int n) => Box{{at}}.Make(n);
            [Read] public string Seen() => _seen;
            public void Later(EntityContext context, int n) => context.CallLater(nameof(See), TimeSpan.Zero, Box{{at}}.Make(n));
            public void Message(EntityContext context, int n) => context.Send<E{{at}}>(context.Key, nameof(See), Box{{at}}.Make(n));
            public void Job(EntityContext context, int n) => context.Enqueue(context.Key, Box{{at}}.Make(n));
            public void Workflow(EntityContext context, int n) => context.StartWorkflow("w", context.Key, Box{{at}}.Make(n));
            private void See(Box{{at}} box) => _seen = box.ToString();
        }
        [Csmr.Client.CsmrClass("E{{at}}")] public interface IE{{at}}
        {
            System.Threading.Tasks.Task<string> ArgumentAsync(string key, Box{{at}} box);
            System.Threading.Tasks.Task<Box{{at}}> ResultAsync(string key, int n);
        }

        """;

    /// <summary>One value on its ways. Each returns the text of what has arrived.</summary>
    private sealed class Trip(ICsmrCaller client, Assembly build, int at, int n, Func<Func<Task<bool>>, Task> untilAsync)
    {
        private readonly Type _box = build.GetType($"Box{at}")!;
        private readonly CallOptions _service = new() { Service = $"e{at}" };

        public string Sent => $"{Value}";

        private object Value => _box.GetMethod("Make")!.Invoke(null, [n])!;

        public (string Border, Func<string, Task<string>> Cross)[] ListBorders() =>
        [
            ("argument", key => CallAsync("ArgumentAsync", key, Value)),
            ("result", key => CallAsync("ResultAsync", key, n)),
            ("later call", key => SendAsync("later", key, () => ReadSeenAsync(key))),
            ("message", key => SendAsync("message", key, () => ReadSeenAsync(key))),
            ("job of an entity", key => SendAsync("job", key, () => TakeAsync(key))),
            ("job of a client", EnqueueAsync),
            ("input of an entity", key => SendAsync("workflow", key, () => ReadInputAsync(key))),
            ("payload of the SDK", _ => Task.FromResult(ReadPayload(new PayloadConverter { IsStrict = true }.Serialize(Value)!))),
        ];

        private async Task<string> CallAsync(string method, params object[] arguments)
        {
            var calls = build.GetType($"IE{at}")!;
            var proxy = typeof(CsmrServiceExtensions).GetMethod(nameof(CsmrServiceExtensions.Service))!
                .MakeGenericMethod(calls).Invoke(null, [client, null, null]);
            var call = (Task)calls.GetMethod(method)!.Invoke(proxy, arguments)!;
            await call;
            return $"{call.GetType().GetProperty(nameof(Task<>.Result))!.GetValue(call)}";
        }

        private async Task<string> SendAsync(string operation, string key, Func<Task<string?>> findAsync)
        {
            await client.InvokeAsync(operation, new { key, n }, _service);
            return await AwaitAsync(findAsync);
        }

        private async Task<string> EnqueueAsync(string queue)
        {
            await client.Service<IJobQueue>().EnqueueAsync(new Work.QueueName<object>(queue), Value);
            return await AwaitAsync(() => TakeAsync(queue));
        }

        private async Task<string> AwaitAsync(Func<Task<string?>> findAsync)
        {
            string? found = null;
            await untilAsync(async () => (found = await findAsync()) is not null);
            return found!;
        }

        private async Task<string?> ReadSeenAsync(string key) =>
            (await client.InvokeAsync("seen", new { key }, _service)).ResultAs<string>() is [_, ..] seen ? seen : null;

        private async Task<string?> TakeAsync(string queue) => await client.Service<IJobQueue>().TakeAsync(queue) is { } job
            ? $"{typeof(TakenJob).GetMethod(nameof(TakenJob.As))!.MakeGenericMethod(_box).Invoke(job, null)}"
            : null;

        private async Task<string?> ReadInputAsync(string key) =>
            (await client.InvokeAsync("get-workflow", new { key, withData = true })).Result is { ValueKind: JsonValueKind.Object } instance
                ? ReadPayload(instance.GetProperty("input").GetString()!)
                : null;

        private string ReadPayload(string json) => $"{new PayloadConverter().Deserialize(json, _box)}";
    }
}
