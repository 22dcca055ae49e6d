using System.Text.Json;
using Csmr.Client;
using Csmr.Unit.Tests.Changes;

namespace Csmr.Unit.Tests.Entities.Migrations;

/// <summary>
/// MG1 to MG3: two builds arrive while calls overlap, are rolled back and meet moves and restarts. The leaders' updates come late, twice or
/// never. Each amount must be the sum of its answered calls, and an index must be right or say that it is not.
/// </summary>
internal sealed class MigrationWalk(Random random, bool isShared = false)
{
    private static readonly string[] Keys = [.. Enumerable.Range(10, 24).Select(static number => $"k{number}")];

    private readonly WalletBuilds _builds = new(random, isShared);
    private readonly Dictionary<string, long> _amounts = [];
    private readonly List<(FollowedGroup Group, byte[] Update)> _due = [];
    private readonly HashSet<string> _seen = [];
    private string _build = "";

    private MovingStore Store => _builds.Store;

    /// <summary>Returns the cases that it has met.</summary>
    public HashSet<string> Run(int stepsOfABuild)
    {
        Array.ForEach(Keys, key => _amounts[key] = ToLong(Store.Execute("add", new { key, amount = 1 + random.Next(12) })));
        foreach (var build in (string[])[nameof(WalletBuilds.InCents), nameof(WalletBuilds.InMills)])
        {
            Note("two at once", _builds.Left > 0);
            _builds.SwitchAll(_build = build);
            for (var step = 0; step < stepsOfABuild; step++)
            {
                Act();
                Store.Step();
            }
        }

        // Progress: it ends without any call.
        _builds.Migrate();
        Assert.Equal(0, _builds.Left);
        Assert.True(CheckIndex());
        Assert.All(Keys, key => Assert.Equal(_amounts[key], ToLong(Store.Execute("get", new { key }))));
        Assert.All(Store.Groups, static group => Assert.True(group.HasEqualReplicas, "the replicas differ"));
        return _seen;
    }

    private static long ToLong(Outcome answer) =>
        answer.IsDone ? answer.Fields[0].AsLong() : throw new InvalidOperationException(answer.Message);

    private T Pick<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

    private void Note(string name, bool isMet) => _seen.UnionWith(isMet ? [name] : []);

    private void Act()
    {
        var (key, group) = (Pick(Keys), Pick(Store.Groups));
        switch (random.Next(100))
        {
            case < 25:
                AddTwo(key, Pick(Keys), Pick([1, 2, 13]));
                break;
            case < 40:
                _due.AddRange(group.Leader.PackDue(group.TimeMs, random.Next(1, 4)).Select(update => (group, update)));
                break;
            case < 65 when _due.Count > 0:
                var (to, due) = Pick(_due);
                Note("in vain", _builds.Send(to, due) is { IsDone: true, IsNegative: true });
                break;
            case < 70:
                group.RestartSecond();
                break;
            case < 76:
                var all = Store.GatewayPlan.Followed[0].All;
                Store.Move(Pick(all.Originals), key, null, Pick(all.Holders));
                break;
            case < 84:
                var answer = ToLong(Store.Execute("get", new { key }));
                Assert.Equal(_amounts[key], answer);
                break;
            case < 92:
                Note(CheckIndex() ? "complete" : "incomplete", isMet: true);
                break;
            default:
                CheckCopies();
                break;
        }
    }

    private void AddTwo(string one, string other, long second) => Store.Call("add-two", new { one, other, amount = 1, second }, answer =>
    {
        Assert.True(answer.IsDone || answer.Code == "unlucky", answer.Message);
        Note("rolled back", !answer.IsDone);
        _amounts[one] += answer.IsDone ? 1 : 0;
        _amounts[other] += answer.IsDone ? second : 0;
    });

    /// <summary>Returns whether the index has answered.</summary>
    private bool CheckIndex()
    {
        // No migration changes the owner, so this index never waits for one.
        Assert.Equal(Keys.Length, ToLong(Store.Execute("count-wallet-by-owner", new { })));
        var isOfMills = _build == nameof(WalletBuilds.InMills);
        var (from, digit) = (random.Next(12), random.Next(10));
        var large = Store.Execute("count-wallet-by-money", new { from = from * (isOfMills ? 1000 : 100) });
        if (large.Code == "entity.index-incomplete")
        {
            return false;
        }

        Assert.Equal(_amounts.Count(one => one.Value >= from), ToLong(large));
        if (isOfMills)
        {
            Assert.Equal(_amounts.Count(one => one.Value % 10 == digit), ToLong(Store.Execute("count-wallet-by-digit", new { digit })));
        }

        return true;
    }

    // A client migrates its copies as the group does.
    private void CheckCopies()
    {
        var format = EntityFormat.Of(WalletBuilds.TypeOf(_build).Code.Written);
        var items = JsonElement.Parse(Store.Execute("read-wallet--many", new { keys = Keys }).Fields[0].AsJson()).EnumerateArray();
        var copies = items.ToDictionary(
            static item => $"{item.GetProperty("key")}",
            item => ((WalletBuilds.Wallet)format.Read($"{item.GetProperty("key")}", item.GetProperty("value"))).Get());
        Assert.Equal(_amounts, copies);
    }
}
