using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text.Json;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Csmr.Cluster.Tests.Security;

/// <summary>Who gets in, who does not, and what is noted of it: as an attacker and as an operator would try.</summary>
public sealed class AccessTests : IAsyncLifetime
{
    private readonly AccessFiles _files = new();
    private RestHost _host = null!;

    public async ValueTask InitializeAsync()
    {
        _host = new RestHost { Options = new RestOptions { AccessFile = _files.Path, AuditFile = _files.Audit } };
        await _host.InitializeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _files.Dispose();
    }

    [Theory]
    [InlineData("POST", "/v1/get")]
    [InlineData("POST", "/v1/services/api/get")]
    [InlineData("POST", "/v1/delete")]
    [InlineData("POST", "/v1/groups/early/leader")]
    [InlineData("POST", "/v1/groups/early/replicas")]
    [InlineData("DELETE", "/v1/groups/early/replicas/r1")]
    [InlineData("GET", "/v1/cluster")]
    [InlineData("GET", "/v1/groups")]
    [InlineData("GET", "/v1/groups/early")]
    [InlineData("GET", "/v1/operations")]
    [InlineData("GET", "/v1/operations/get/replicas?key=a")]
    [InlineData("GET", "/openapi/v1.json")]
    [InlineData("GET", "/swagger/index.html")]
    [InlineData("GET", "/nothing")]
    [InlineData("GET", "/v1/get")]
    [InlineData("POST", "/health/../v1/get")]
    [InlineData("POST", "/health/%2e%2e/v1/get")]
    [InlineData("POST", "//v1/get")]
    [InlineData("POST", "/V1/GET")]
    [InlineData("POST", "/v1/get/")]
    [InlineData("POST", "/health/live/../../v1/groups/early/leader")]
    public async Task Anything_WithoutProof_Is401(string method, string path)
    {
        using var answer = await SendAsync(method, path, proof: null);
        var problem = await RestHost.ProblemAsync(answer, 401, "unauthenticated");
        Assert.Equal("Bearer", answer.Headers.WwwAuthenticate.ToString());
        Assert.Equal("not-done", problem.GetProperty("outcome").GetString());
        Assert.Empty(_host.Invoker.Requests);
        Assert.Contains(problem.GetProperty("requestId").GetString()!, Assert.Single(_files.AuditLines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Health_IsOpen_WhateverIsSent()
    {
        foreach (var proof in new[] { null, "csmr_wrong", "nonsense" })
        {
            using var live = await SendAsync("GET", "/health/live", proof);
            using var ready = await SendAsync("GET", "/health/ready", proof);
            Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (live.StatusCode, ready.StatusCode));
        }

        Assert.Empty(_files.AuditLines);
    }

    [Fact]
    public async Task Proof_ThatIsWrong_Is401_AndIsNowhereRepeated()
    {
        using var stranger = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var token = _files.Token();
        string[] proofs =
        [
            AccessFiles.NewKey(), _files.Shop[..^1], _files.Shop + "0", _files.Shop.ToUpperInvariant(), "csmr_" + new string('a', 4000), _files.Expired,
            AccessFiles.HashOf(_files.Shop), "a.b.c", new string('a', 9000),
            _files.Token(key: stranger), _files.Token(lifetime: TimeSpan.FromMinutes(-5)), _files.Token(audience: "other"), _files.Token(issuer: "https://evil.example.com/"),
            _files.ConfusedToken(), _files.UnsignedToken(), token[..(token.LastIndexOf('.') + 1)], token[..^4] + "AAAA", _files.Token(subject: ""),
        ];
        foreach (var proof in proofs)
        {
            using var answer = await SendAsync("POST", "/v1/acquire", proof, """{"key":"a"}""");
            var problem = await RestHost.ProblemAsync(answer, 401, "unauthenticated");
            Assert.DoesNotContain(proof, problem.GetRawText(), StringComparison.Ordinal);
        }

        using var twice = new HttpRequestMessage(HttpMethod.Post, "/v1/get") { Content = Bodies.Json("""{"key":"a"}""") };
        twice.Headers.TryAddWithoutValidation("Authorization", [$"Bearer {_files.Shop}", $"Bearer {_files.Shop}"]);
        using var refused = await _host.Http.SendAsync(twice);
        await RestHost.ProblemAsync(refused, 401, "unauthenticated");
        Assert.Empty(_host.Invoker.Requests);
        var audit = string.Join('\n', _files.AuditLines);
        Assert.All(proofs, proof => Assert.DoesNotContain(proof, audit, StringComparison.Ordinal));
        Assert.Contains("it has expired", audit, StringComparison.Ordinal);
        Assert.Contains("it is for another audience", audit, StringComparison.Ordinal);
        Assert.Contains("it is from another issuer", audit, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Caller_DoesWhatItsRolesAllow_AndNothingElse()
    {
        var nightly = _files.Token();
        var clerk = _files.Token(subject: "somebody", roles: ["clerk", "unknown"]);
        (string Proof, string Method, string Path, int Status)[] table =
        [
            (_files.Shop, "POST", "/v1/get", 200), (_files.Shop, "POST", "/v1/services/api/get", 200), (_files.Shop, "POST", "/v1/acquire", 403),
            (_files.Shop, "POST", "/v1/services/api/acquire", 403), (_files.Shop, "POST", "/v1/groups/early/leader", 403), (_files.Shop, "GET", "/v1/cluster", 403),
            (_files.Shop, "GET", "/v1/operations", 200), (_files.Shop, "GET", "/openapi/v1.json", 200), (_files.Shop, "GET", "/nothing", 404), (_files.Shop, "GET", "/v1/get", 405),
            (_files.Watcher, "GET", "/v1/cluster", 200), (_files.Watcher, "GET", "/v1/groups/early", 200), (_files.Watcher, "POST", "/v1/groups/early/leader", 403),
            (_files.Watcher, "POST", "/v1/get", 403), (_files.Operator, "POST", "/v1/groups/early/leader", 200), (_files.Operator, "DELETE", "/v1/groups/early/replicas/r1", 200),
            (_files.Operator, "GET", "/v1/jobs/unknown", 404), (_files.Operator, "GET", "/v1/jobs", 403), (_files.Shop, "GET", "/v1/jobs/unknown", 403),
            (_files.Operator, "POST", "/v1/get", 403), (nightly, "POST", "/v1/acquire", 200), (nightly, "POST", "/v1/get", 403),
            (clerk, "POST", "/v1/get", 200), (clerk, "POST", "/v1/acquire", 403), (_files.Token(subject: "nobody"), "POST", "/v1/get", 403),
        ];
        foreach (var (proof, method, path, status) in table)
        {
            using var answer = await SendAsync(method, path, proof, method == "POST" && !path.Contains("/groups/", StringComparison.Ordinal) ? """{"key":"a"}""" : null);
            Assert.True((int)answer.StatusCode == status, $"{method} {path}: {(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}");
            if (status == 403)
            {
                await RestHost.ProblemAsync(answer, 403, "forbidden");
            }
        }

        var lines = _files.AuditLines.Select(static line => JsonElement.Parse(line)).ToArray();
        Assert.Equal(table.Count(static row => row.Status == 403) + 3, lines.Length);
        Assert.Equal(
            ["ops POST /v1/groups/early/leader 200", "ops DELETE /v1/groups/early/replicas/r1 200", "ops GET /v1/jobs/unknown 404"],
            lines.Where(static line => line.GetProperty("event").GetString() == "administration").Select(static line => $"{line.GetProperty("principal")} {line.GetProperty("method")} {line.GetProperty("path")} {line.GetProperty("status")}"));
        Assert.Contains(lines, static line => line.GetProperty("principal").GetString() == "shop" && line.GetProperty("needs").GetString() == "call api.acquire");
        Assert.Contains(lines, static line => line.GetProperty("principal").GetString() == "shop" && line.GetProperty("needs").GetString() == "administer checkpoints or members");
        Assert.Contains(lines, static line => line.GetProperty("principal").GetString() is null && line.GetProperty("subject").GetString() == "somebody");
    }

    [Fact]
    public async Task Transaction_NeedsTheGrantOfEachOperationThatItCalls()
    {
        using var allowed = await SendAsync("POST", "/v1/transactions", _files.Shop, """{"steps":[{"call":"get","with":{"key":"a"}},{"call":"put","with":{"key":"a","value":1}}]}""");
        Assert.Equal(HttpStatusCode.OK, allowed.StatusCode);
        using var refused = await SendAsync("POST", "/v1/transactions", _files.Shop, """{"steps":[{"call":"get","with":{"key":"a"}},{"call":"acquire","with":{"key":"a"}}]}""");
        Assert.Contains("call api.acquire", (await RestHost.ProblemAsync(refused, 403, "forbidden")).GetProperty("detail").GetString(), StringComparison.Ordinal);
        using var unknown = await SendAsync("POST", "/v1/transactions", proof: null, """{"steps":[{"call":"get"}]}""");
        await RestHost.ProblemAsync(unknown, 401, "unauthenticated");

        Assert.Single(_host.Invoker.Requests);
        Assert.Contains("\"needs\":\"call api.acquire\"", _files.AuditLines[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Route_ThatSaysNothing_IsForThoseWhoMayDoEverything()
    {
        await using var host = new RestHost { Options = new RestOptions { AccessFile = _files.Path }, IsWithBareRoute = true };
        await host.InitializeAsync();
        using var request = new HttpRequestMessage(HttpMethod.Get, "/bare");
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", _files.Operator);
        using var answer = await host.Http.SendAsync(request);
        await RestHost.ProblemAsync(answer, 403, "forbidden");
    }

    [Fact]
    public async Task File_Changed_HoldsWithoutARestart_AndABadOneDoesNot()
    {
        using (var before = await SendAsync("POST", "/v1/get", _files.Shop, """{"key":"a"}"""))
        {
            Assert.Equal(HttpStatusCode.OK, before.StatusCode);
        }

        _files.Write("nonsense");
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        _files.WriteTokenKeys(other);
        await UntilAsync("/v1/acquire", _files.Token(key: other), HttpStatusCode.OK);
        await UntilAsync("/v1/acquire", _files.Token(), HttpStatusCode.Unauthorized);
        await UntilAsync("/v1/get", _files.Shop, HttpStatusCode.OK);
        _files.Write(_files.Text().Replace(AccessFiles.HashOf(_files.Shop), AccessFiles.HashOf("csmr_another"), StringComparison.Ordinal));
        await UntilAsync("/v1/get", _files.Shop, HttpStatusCode.Unauthorized);
        await UntilAsync("/v1/get", "csmr_another", HttpStatusCode.OK);
    }

    /// <summary>A key is withdrawn by deleting its line, whatever else is wrong in the file; and it is said that something is.</summary>
    [Fact]
    public async Task Key_TakenOutOfTheFile_IsRefused_AndErrorsAreToldLoudly()
    {
        var text = _files.Text();
        var line = $"keys: [{{sha256: {AccessFiles.HashOf(_files.Watcher)}, expires: 9000-01-31T00:00:00Z}}]";
        Assert.Contains(line, text, StringComparison.Ordinal);
        _files.Write(text.Replace(line, "keys:", StringComparison.Ordinal));
        await UntilAsync("/v1/nothing", _files.Watcher, HttpStatusCode.Unauthorized);
        Assert.Empty(Faults());

        _files.Write(text.Replace("  clerk:", "  clark:", StringComparison.Ordinal));
        await UntilAsync("/v1/get", _files.Shop, HttpStatusCode.Forbidden);
        await UntilAsync("/v1/nothing", _files.Watcher, HttpStatusCode.NotFound);
        Assert.Contains("there is no role 'clerk'", Assert.Single(Faults()), StringComparison.Ordinal);

        _files.Write(text.Replace(line, "keys: [", StringComparison.Ordinal));
        await UntilAsync("/v1/nothing", _files.Watcher, HttpStatusCode.Unauthorized);
        Assert.Equal(2, Faults().Length);

        _files.Write(text);
        await UntilAsync("/v1/get", _files.Shop, HttpStatusCode.OK);
        await UntilAsync("/v1/nothing", _files.Watcher, HttpStatusCode.NotFound);

        string[] Faults() => [.. _host.Log.Messages.Select(static message => message.GetValueOrDefault("Cause")?.ToString()).OfType<string>()];
    }

    [Fact]
    public async Task Key_InTheFormsOfAVariable_IsTaken()
    {
        foreach (var proof in new[] { $"Bearer {_files.Shop}", $"\"{_files.Shop}\"", $"'Bearer {_files.Shop}'", $" {_files.Shop} " })
        {
            using var answer = await SendAsync("POST", "/v1/get", proof, """{"key":"a"}""");
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        }

        using var without = await SendAsync("POST", "/v1/get", proof: null);
        Assert.Contains("CSMR_TOKEN", (await RestHost.ProblemAsync(without, 401, "unauthenticated")).GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    /// <summary>The claim 'scope' has several names in one text; a list has one name in each.</summary>
    [Theory]
    [InlineData("openid clerk", null, HttpStatusCode.OK)]
    [InlineData("clerk", null, HttpStatusCode.OK)]
    [InlineData("openid", null, HttpStatusCode.Forbidden)]
    [InlineData(null, "no clerk", HttpStatusCode.Forbidden)]
    [InlineData(null, "clerk", HttpStatusCode.OK)]
    public async Task Token_WithItsRolesInOneText_HasThem(string? scope, string? role, HttpStatusCode expected)
    {
        using var answer = await SendAsync("POST", "/v1/get", _files.Token(subject: "somebody", roles: role is null ? null : [role], scope: scope), """{"key":"a"}""");
        Assert.Equal(expected, answer.StatusCode);
    }

    [Fact]
    public void Key_ThatExpires_IsToldOfInTheLog_Once()
    {
        var time = new SetTime { Now = new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero) };
        _files.Write(_files.Text().Replace("expires: 2020-01-31", "expires: 2026-01-20", StringComparison.Ordinal));
        using var log = new LogLines();
        var rules = AccessFile.Read(_files.Path, File.ReadAllBytes(_files.Path), SamplePlan.Make(), static cause => throw cause, static _ => { });
        var notice = new KeyExpiryNotice(log.CreateLogger("Csmr.Test"));
        var counts = new List<int>();
        foreach (var days in new[] { 0, 10, 1, 9, 1, 1 })
        {
            notice.Look(rules, time.Now += TimeSpan.FromDays(days));
            counts.Add(log.Messages.Count);
        }

        Assert.Equal([0, 1, 1, 2, 2, 2], counts);
        Assert.All(log.Messages, static message => Assert.Equal("shop", message["Principal"]));
    }

    [Fact]
    public async Task Grant_OfAnOperationThatIsNotThere_IsLogged_AtTheStartAndWhenTheFileIsReadAgain()
    {
        _files.Write(_files.Text().Replace("api.put", "api.set", StringComparison.Ordinal));
        await using var started = new RestHost { Options = new RestOptions { AccessFile = _files.Path } };
        await started.InitializeAsync();
        Assert.Contains("/access.yaml:4:27 warning CSMR1003: service 'api' has no operation 'set'", Assert.Single(Warnings(started)), StringComparison.Ordinal);

        Assert.Empty(Warnings(_host));
        await Until.TrueAsync(
            async () =>
            {
                using var answer = await SendAsync("POST", "/v1/get", _files.Shop, """{"key":"a"}""");
                Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
                return Warnings(_host).Length == 1;
            },
            "the changed file is read, with a warning");

        static string[] Warnings(RestHost host) => [.. host.Log.Messages.Select(static message => message.GetValueOrDefault("Finding")?.ToString()).OfType<string>()];
    }

    [Theory]
    [InlineData("", "it is a directory")]
    [InlineData("nowhere/audit", "its directory does not exist")]
    public void Audit_ThatCannotBeWritten_IsRefusedAsThat(string name, string reason)
    {
        var refused = Assert.Throws<AccessFileException>(() => new AuditLog(_files.At(name), NullLogger.Instance, TimeProvider.System));
        Assert.Equal($"the audit file '{_files.At(name)}' cannot be written: {reason}", refused.Message);
    }

    [Fact]
    public void Flood_OfRefusedCalls_IsCountedAndNotWrittenLineByLine()
    {
        var time = new SetTime();
        using (var audit = new AuditLog(_files.Audit, NullLogger.Instance, time))
        {
            for (var i = 0; i < 1000; i++)
            {
                audit.Refused(new DefaultHttpContext(), "call api.get", 401, "no key");
            }

            Assert.Equal(AuditLog.RefusalsPerSecondMax, _files.AuditLines.Length);
            time.Now += TimeSpan.FromSeconds(1);
            audit.Refused(new DefaultHttpContext(), "call api.get", 401, "no key");
        }

        Assert.Contains("\"refusalsOmitted\":900", _files.AuditLines[^1], StringComparison.Ordinal);
    }

    private Task UntilAsync(string path, string proof, HttpStatusCode status) => Until.TrueAsync(
        async () =>
        {
            using var answer = await SendAsync("POST", path, proof, """{"key":"a"}""");
            return answer.StatusCode == status;
        },
        $"{path} is answered {status}");

    private async Task<HttpResponseMessage> SendAsync(string method, string path, string? proof, string? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(_host.Http.BaseAddress!.AbsoluteUri.TrimEnd('/') + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }))
        {
            Content = body is null ? null : Bodies.Json(body),
        };
        if (proof is not null)
        {
            request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {proof}");
        }

        return await _host.Http.SendAsync(request);
    }

    private sealed class SetTime : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch;

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
