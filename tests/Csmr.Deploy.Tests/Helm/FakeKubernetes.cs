using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Csmr.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Csmr.Deploy.Tests.Helm;

/// <summary>As much of the Kubernetes API as Helm asks for: it keeps objects, and every job is done at once. Nothing runs, and nothing is checked.</summary>
internal sealed class FakeKubernetes : IAsyncDisposable
{
    private const string Space = "csmr";

    private static readonly ILookup<string, (string Kind, string Plural)> Kinds = new (string Version, string Kind, string Plural)[]
    {
        ("api/v1", "ConfigMap", "configmaps"),
        ("api/v1", "PersistentVolumeClaim", "persistentvolumeclaims"),
        ("api/v1", "Pod", "pods"),
        ("api/v1", "Secret", "secrets"),
        ("api/v1", "Service", "services"),
        ("api/v1", "ServiceAccount", "serviceaccounts"),
        ("apis/apps/v1", "Deployment", "deployments"),
        ("apis/apps/v1", "StatefulSet", "statefulsets"),
        ("apis/autoscaling/v2", "HorizontalPodAutoscaler", "horizontalpodautoscalers"),
        ("apis/batch/v1", "Job", "jobs"),
        ("apis/networking.k8s.io/v1", "Ingress", "ingresses"),
        ("apis/networking.k8s.io/v1", "NetworkPolicy", "networkpolicies"),
        ("apis/policy/v1", "PodDisruptionBudget", "poddisruptionbudgets"),
        ("apis/rbac.authorization.k8s.io/v1", "Role", "roles"),
        ("apis/rbac.authorization.k8s.io/v1", "RoleBinding", "rolebindings"),
    }.ToLookup(static kind => kind.Version, static kind => (kind.Kind, kind.Plural));

    private readonly WebApplication _server;
    private readonly TemporaryDirectory _home = new();
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, JsonObject> _objects = new(StringComparer.Ordinal);

    private FakeKubernetes(WebApplication server) => _server = server;

    public static async Task<FakeKubernetes> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var server = builder.Build();
        var kubernetes = new FakeKubernetes(server);
        server.Urls.Add("http://127.0.0.1:0");
        server.Run(kubernetes.AnswerAsync);
        await server.StartAsync(TestContext.Current.CancellationToken);
        return kubernetes;
    }

    /// <summary>Runs Helm with this cluster. What it keeps in files ends with it.</summary>
    public Task<string> HelmAsync(string version, params IReadOnlyList<string> arguments) =>
        HelmTool.HelmAtAsync(_server.Urls.Single(), _home.Path, version, [.. arguments, "--namespace", Space]);

    /// <summary>An object as it is now; null where there is none.</summary>
    public JsonObject? Find(string plural, string name)
    {
        lock (_gate)
        {
            return _objects.GetValueOrDefault($"{plural}/{name}")?.DeepClone().AsObject();
        }
    }

    /// <summary>The second number of the version of Kubernetes.</summary>
    public string Minor { get; set; } = "33";

    /// <summary>The jobs that Helm has made, also those that it has deleted again.</summary>
    public ConcurrentQueue<JsonObject> Jobs { get; } = new();

    /// <summary>Changes an object, or makes it.</summary>
    public void Change(string plural, string name, Action<JsonObject> change)
    {
        lock (_gate)
        {
            _objects.TryAdd($"{plural}/{name}", new JsonObject { ["metadata"] = new JsonObject { ["name"] = name } });
            change(_objects[$"{plural}/{name}"]);
        }
    }

    /// <summary>Changes the number of pods, as an autoscaler or kubectl does.</summary>
    public void Scale(string name, int count, string plural = "deployments")
    {
        lock (_gate)
        {
            var scaled = _objects[$"{plural}/{name}"];
            scaled["spec"]!["replicas"] = count;
            scaled["metadata"]!["managedFields"]!.AsArray().Add(new JsonObject { ["operation"] = "Update", ["subresource"] = "scale" });
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _home.Dispose();
    }

    private async Task AnswerAsync(HttpContext context)
    {
        var request = context.Request;
        if (request.Query["watch"] == "true" && !request.Query.ContainsKey("sendInitialEvents"))
        {
            // Nothing changes that Helm has not seen in the list before. Where it wants the list by the watch, it gets the list alone, and then asks for both.
            context.Response.ContentType = "application/json";
            await context.Response.Body.FlushAsync();
            var left = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await using var registration = context.RequestAborted.Register(left.SetResult);
            await left.Task;
            return;
        }

        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body, context.RequestAborted);
        var path = request.Path.Value!.Trim('/');
        string? answer;
        lock (_gate)
        {
            var found = path.Split($"/namespaces/{Space}/") is [var version, var target]
                ? Serve(request, version, target.Split('/'), Read(request, body.ToArray()))
                : Discover(path);
            answer = found?.ToJsonString();
        }

        context.Response.StatusCode = answer is null ? StatusCodes.Status404NotFound : StatusCodes.Status200OK;
        context.Response.ContentType = "application/json";
        await context.Response.WriteAsync(answer ?? """{"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "NotFound", "code": 404}""", context.RequestAborted);
    }

    private static JsonObject Read(HttpRequest request, byte[] body) => request.Method is "GET" or "DELETE"
        ? []
        : request.ContentType!.Contains("protobuf", StringComparison.Ordinal) ? ProtobufSecret.Read(body) : JsonNode.Parse(body)!.AsObject();

    private JsonObject? Discover(string path) => path switch
    {
        "version" => new JsonObject { ["major"] = "1", ["minor"] = Minor, ["gitVersion"] = $"v1.{Minor}.0" },
        "api" => new JsonObject { ["kind"] = "APIVersions", ["versions"] = new JsonArray("v1") },
        "apis" => new JsonObject
        {
            ["kind"] = "APIGroupList",
            ["groups"] = ArrayOf(Kinds.Select(static kind => kind.Key.Split('/')).Where(static parts => parts.Length == 3).Select(static parts => new JsonObject
            {
                ["name"] = parts[1],
                ["versions"] = new JsonArray(new JsonObject { ["groupVersion"] = $"{parts[1]}/{parts[2]}", ["version"] = parts[2] }),
            })),
        },
        "openapi/v3" => new JsonObject
        {
            ["paths"] = new JsonObject(Kinds.Select(static kind => KeyValuePair.Create<string, JsonNode?>(kind.Key, new JsonObject { ["serverRelativeURL"] = $"/openapi/v3/{kind.Key}" }))),
        },
        _ when path.StartsWith("openapi/v3/", StringComparison.Ordinal) => Describe(path["openapi/v3/".Length..]),
        _ when Kinds.Contains(path) => new JsonObject
        {
            ["kind"] = "APIResourceList",
            ["groupVersion"] = path[(path.IndexOf('/', StringComparison.Ordinal) + 1)..],
            ["resources"] = ArrayOf(Kinds[path].Select(static kind => new JsonObject
            {
                ["name"] = kind.Plural,
                ["kind"] = kind.Kind,
                ["namespaced"] = true,
                ["verbs"] = new JsonArray("create", "delete", "get", "list", "patch", "update", "watch"),
            })),
        },
        _ => null,
    };

    /// <summary>That the server checks the fields of all kinds, as Helm wants to know before it makes a hook.</summary>
    private static JsonObject Describe(string version) => new()
    {
        ["openapi"] = "3.0.0",
        ["paths"] = new JsonObject(Kinds[version].Select(kind => KeyValuePair.Create<string, JsonNode?>($"/{kind.Plural}", new JsonObject
        {
            ["patch"] = new JsonObject
            {
                ["parameters"] = new JsonArray(new JsonObject { ["name"] = "fieldValidation", ["in"] = "query" }),
                ["x-kubernetes-group-version-kind"] = new JsonObject
                {
                    ["group"] = version.Split('/') is [_, var group, _] ? group : "",
                    ["version"] = version.Split('/')[^1],
                    ["kind"] = kind.Kind,
                },
            },
        }))),
    };

    private JsonObject? Serve(HttpRequest request, string version, string[] target, JsonObject body)
    {
        var key = $"{target[0]}/{(target.Length > 1 ? target[1] : body["metadata"]?["name"])}";
        var known = _objects.GetValueOrDefault(key);
        switch (request.Method)
        {
            case "GET" when target.Length == 1:
                var wanted = $"{request.Query["labelSelector"]}".Split(',', StringSplitOptions.RemoveEmptyEntries).Select(static term => term.Split('='));
                var found = _objects.Where(candidate => candidate.Key.StartsWith(key, StringComparison.Ordinal)
                    && wanted.All(term => (string?)candidate.Value["metadata"]!["labels"]?[term[0]] == term[^1]));
                return new JsonObject
                {
                    ["kind"] = $"{Kinds[version].Single(kind => kind.Plural == target[0]).Kind}List",
                    ["apiVersion"] = version[(version.IndexOf('/', StringComparison.Ordinal) + 1)..],
                    ["metadata"] = new JsonObject { ["resourceVersion"] = "1" },
                    ["items"] = ArrayOf(found.Select(static candidate => candidate.Value.DeepClone())),
                };
            case "GET":
                return known;
            case "DELETE":
                return _objects.Remove(key) ? known : null;
            case "POST" when known is not null:
                throw new BadHttpRequestException($"{key} exists", StatusCodes.Status409Conflict);
            case "PATCH" when request.ContentType!.Contains("merge", StringComparison.Ordinal):
                Merge(known!, body);
                Complete(target[0], known!);
                return known;
            default:
                var isApplied = request.Method == "PATCH";
                body["metadata"]!["managedFields"] = new JsonArray(new JsonObject { ["operation"] = isApplied ? "Apply" : "Update" });
                if (isApplied && known is not null && request.Query["force"] != "true")
                {
                    LeaveToScaler(known, body);
                }

                if (target[0] == "jobs")
                {
                    Jobs.Enqueue(body.DeepClone().AsObject());
                }

                Complete(target[0], body);
                return _objects[key] = body;
        }
    }

    /// <summary>Whoever applies an object leaves alone what an autoscaler has set, or there is a conflict.</summary>
    private static void LeaveToScaler(JsonObject known, JsonObject applied)
    {
        if (known["metadata"]!["managedFields"]!.AsArray().FirstOrDefault(static owner => owner!["subresource"] is not null) is { } scaler)
        {
            var count = known["spec"]!["replicas"]!;
            if (!JsonNode.DeepEquals(applied["spec"]!["replicas"] ?? count, count))
            {
                throw new BadHttpRequestException("Apply failed with 1 conflict: .spec.replicas", StatusCodes.Status409Conflict);
            }

            applied["spec"]!["replicas"] = count.DeepClone();
            applied["metadata"]!["managedFields"]!.AsArray().Add(scaler.DeepClone());
        }
    }

    /// <summary>What a cluster adds of its own: defaults, and that jobs are done.</summary>
    private static void Complete(string plural, JsonObject body)
    {
        if (plural == "jobs")
        {
            body["status"] = new JsonObject { ["succeeded"] = 1, ["conditions"] = new JsonArray(new JsonObject { ["type"] = "Complete", ["status"] = "True" }) };
        }
        else if (plural == "secrets" && body["stringData"] is JsonObject texts)
        {
            body["data"] = new JsonObject(texts.Select(static text => KeyValuePair.Create<string, JsonNode?>(text.Key, Convert.ToBase64String(Encoding.UTF8.GetBytes((string)text.Value!)))));
            body.Remove("stringData");
        }
        else if (plural == "deployments")
        {
            body["spec"]!["replicas"] ??= 1;
        }
    }

    /// <summary>Lists of things with names are merged by them, as strategic merge patches do.</summary>
    private static void Merge(JsonObject target, JsonObject patch)
    {
        foreach (var (key, value) in patch.Where(static member => !member.Key.StartsWith('$')))
        {
            if (value is JsonObject inner && target[key] is JsonObject known)
            {
                Merge(known, inner);
            }
            else if (value is JsonArray items && target[key] is JsonArray list && items.All(static item => item is JsonObject && item["name"] is not null))
            {
                foreach (var item in items)
                {
                    Merge(list.Single(candidate => (string?)candidate!["name"] == (string?)item!["name"])!.AsObject(), item!.AsObject());
                }
            }
            else if (value is null)
            {
                target.Remove(key);
            }
            else
            {
                target[key] = value.DeepClone();
            }
        }
    }

    private static JsonArray ArrayOf(IEnumerable<JsonNode> items) => [.. items];
}
