using System.Net;

namespace Csmr.Cluster.Tests.Gateway;

/// <summary>What the routes that change members answer.</summary>
public sealed class MemberRouteTests(RestHost host) : IClassFixture<RestHost>
{
    [Theory]
    [InlineData("POST", "/v1/groups/early/replicas", """{"node": "n4"}""", HttpStatusCode.OK, "\"replica\":\"r3\"")]
    [InlineData("POST", "/v1/groups/early/replicas", """{"node": "n4", "witness": true}""", HttpStatusCode.OK, "\"outcome\":\"done\"")]
    [InlineData("DELETE", "/v1/groups/early/replicas/r1", null, HttpStatusCode.OK, "\"replica\":\"r1\"")]
    [InlineData("POST", "/v1/groups/early/leader", """{"node": "n3"}""", HttpStatusCode.OK, "\"leader\":\"n3\"")]
    [InlineData("POST", "/v1/groups/early/leader", null, HttpStatusCode.OK, "\"leader\":\"n2\"")]
    [InlineData("DELETE", "/v1/groups/early/replicas/r9", null, HttpStatusCode.Conflict, "has no replica r9")]
    [InlineData("DELETE", "/v1/groups/early/replicas/one", null, HttpStatusCode.BadRequest, "a replica has a name such as r0")]
    [InlineData("DELETE", "/v1/groups/early/replicas/n2", null, HttpStatusCode.BadRequest, "n2 is a node; its replica is r")]
    [InlineData("POST", "/v1/groups/early/replicas", """{"node": "n8"}""", HttpStatusCode.GatewayTimeout, "'csmr groups early' or GET /v1/groups/early shows")]
    [InlineData("POST", "/v1/groups/early/replicas", """{"node": "n8"}""", HttpStatusCode.GatewayTimeout, "shows whether it was done")]
    [InlineData("POST", "/v1/groups/early/replicas", """{"node": "n8"}""", HttpStatusCode.GatewayTimeout, "\"outcome\":\"unknown\"")]
    [InlineData("POST", "/v1/groups/early/replicas", """{"node": "n9"}""", HttpStatusCode.ServiceUnavailable, "Nothing was changed")]
    [InlineData("POST", "/v1/groups/early/replicas", """{"node": "n9"}""", HttpStatusCode.ServiceUnavailable, "\"outcome\":\"not-done\"")]
    [InlineData("POST", "/v1/groups/early/replicas", "{}", HttpStatusCode.BadRequest, "'node' is missing")]
    [InlineData("POST", "/v1/groups/early/replicas", """{"node": 4}""", HttpStatusCode.BadRequest, "'node' is a number, but must be a string")]
    [InlineData("POST", "/v1/groups/early/replicas", """{"nodes": "n4"}""", HttpStatusCode.BadRequest, "'nodes' is unknown")]
    [InlineData("POST", "/v1/groups/early/replicas", "[]", HttpStatusCode.BadRequest, "must be an object")]
    [InlineData("POST", "/v1/groups/early/replicas", "\ufeff{\"node\": \"n4\"}\r\n", HttpStatusCode.OK, "\"replica\":\"r3\"")]
    [InlineData("POST", "/v1/groups/early/replicas", """{"node": "n4", "witness": null}""", HttpStatusCode.OK, "\"replica\":\"r3\"")]
    [InlineData("POST", "/v1/groups/early/leader", "\ufeff", HttpStatusCode.OK, "\"leader\":\"n2\"")]
    [InlineData("POST", "/v1/groups/early/replicas", """{"node": "n4",}""", HttpStatusCode.BadRequest, "the body is not JSON: line 1, character 15: remove the comma before '}'")]
    [InlineData("POST", "/v1/groups/early/replicas", "{'node': 'n4'}", HttpStatusCode.BadRequest, "not in '")]
    [InlineData("POST", "/v1/groups/early/replicas", """{"node": "n4", "node": "n5"}""", HttpStatusCode.BadRequest, "'node' is given twice")]
    [InlineData("POST", "/v1/groups/early/replicas", """{"node": "\ud800"}""", HttpStatusCode.BadRequest, "surrogate")]
    [InlineData("POST", "/v1/groups/nowhere/replicas", """{"node": "n4"}""", HttpStatusCode.NotFound, "no group 'nowhere'")]
    [InlineData("POST", "/v1/groups/early/moves", """{"into": "late", "from": "a", "to": "g"}""", HttpStatusCode.Accepted, "\"keys\":\"early [a, g) into late\"")]
    [InlineData("POST", "/v1/groups/early/moves", """{"into": "late"}""", HttpStatusCode.Accepted, "\"state\":\"running\"")]
    [InlineData("POST", "/v1/groups/early/moves", """{"into": "n9"}""", HttpStatusCode.BadRequest, "has no group 'n9'")]
    [InlineData("POST", "/v1/groups/early/moves", null, HttpStatusCode.BadRequest, "'into' is missing")]
    [InlineData("POST", "/v1/groups/early/moves", """{"into": "late", "till": "g"}""", HttpStatusCode.BadRequest, "'till' is unknown")]
    [InlineData("POST", "/v1/groups/Early/replicas", """{"node": " N4 "}""", HttpStatusCode.OK, "\"replica\":\"r3\"")]
    [InlineData("POST", "/v1/groups/EARLY/leader", """{"node": "N3"}""", HttpStatusCode.OK, "\"leader\":\"n3\"")]
    [InlineData("POST", "/v1/groups/Early/moves", """{"into": "Late", "from": "A", "to": "G"}""", HttpStatusCode.Accepted, "\"keys\":\"early [A, G) into late\"")]
    [InlineData("GET", "/v1/groups/Early", null, HttpStatusCode.OK, "\"group\":\"early\"")]
    [InlineData("GET", "/v1/groups/eraly", null, HttpStatusCode.NotFound, "no group 'eraly'; did you mean 'early'?")]
    [InlineData("GET", "/v1/operations/Put/replicas?key=apple", null, HttpStatusCode.OK, "\"operation\":\"put\"")]
    [InlineData("POST", "/v1/groups/nowhere/moves", """{"into": "late"}""", HttpStatusCode.NotFound, "no group 'nowhere'")]
    public async Task Change_IsAnswered(string method, string path, string? body, HttpStatusCode status, string text)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = body is null ? null : Bodies.Json(body) };
        using var answer = await host.Http.SendAsync(request);
        var said = await answer.Content.ReadAsStringAsync();
        Assert.Equal(status, answer.StatusCode);
        Assert.Contains(text, said.Replace("\\\"", "\"", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    /// <summary>A proxy may serve everything below a path of its own. Callers resolve the place against what they asked (RFC 9110, 10.2.2), or against the root.</summary>
    [Theory]
    [InlineData("/v1/groups/early/moves")]
    [InlineData("/v1/groups/early/moves/")]
    public async Task Job_HasItsPlaceBelowThePathOfAProxyToo(string path)
    {
        using var answer = await host.Http.PostAsync(path, Bodies.Json("""{"into": "late"}"""));
        var place = answer.Headers.Location!;
        Assert.Equal("https://shop.example/csmr/v1/jobs/job", new Uri(new Uri($"https://shop.example/csmr{path}"), place).AbsoluteUri);
        Assert.Equal("http://localhost:8080/v1/jobs/job", new Uri(new Uri("http://localhost:8080/"), place).AbsoluteUri);
    }
}
