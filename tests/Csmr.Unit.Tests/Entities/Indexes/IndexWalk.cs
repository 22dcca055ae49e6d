using System.Text.Json;
using Csmr.Replication.Machine;
using Csmr.Unit.Tests.Changes;

namespace Csmr.Unit.Tests.Entities.Indexes;

/// <summary>
/// Writes, rolls back, moves, restores, restarts and changes the build at random. After each step, an index must find what a scan of all
/// states finds. Calls overlap, and each replica builds its indexes at another time.
/// </summary>
internal sealed class IndexWalk(Random random)
{
    private static readonly string[] Keys = [.. Enumerable.Range(10, 30).Select(static number => $"k{number}")];
    private static readonly decimal?[] Prices = [null, -20, -1.5m, 0, 1.5m, 1.50m, 2, 10, 13, 13, 256];
    private static readonly string[] Stages = ["open", "closed"];

    private readonly LotBuilds _builds = new(random);
    private readonly HashSet<string> _seen = [];
    private byte[][][]? _checkpoint;

    private MovingStore Store => _builds.Store;

    private int? FirstWeight => int.TryParse(Store.Groups[0].Leader.Build, out var weight) ? weight : null;

    /// <summary>Returns the cases that it has met.</summary>
    public HashSet<string> Run(int steps)
    {
        for (var step = 0; step < steps; step++)
        {
            Act();
            Look();
            for (var entries = random.Next(6); entries > 0; entries--)
            {
                Store.Step();
            }
        }

        // Progress: each query is answered in the end.
        ReadPages();
        Note("waited", _builds.Tasks.Waits > 0);
        return _seen;
    }

    private static JsonElement[] ToList(Value list) => [.. JsonElement.Parse(list.AsJson()).EnumerateArray()];

    private T Pick<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

    private void Note(string name, bool isMet) => _seen.UnionWith(isMet ? [name] : []);

    private void Act()
    {
        switch (random.Next(100))
        {
            case < 5:
                _builds.SwitchAll(Pick(_builds.Ids));
                Write();
                Store.Settle();
                Note("built behind writes", _builds.Tasks.RunNext());
                break;
            case < 9:
                Pick(Store.Groups).RestartSecond();
                break;
            case < 12:
                CutOrRestore();
                break;
            case < 22:
                Store.Move(Pick(MovingStore.Store.Originals), Pick(Keys), null, Pick(MovingStore.Store.Holders));
                break;
            case < 27:
                ReadPages();
                break;
            case < 37:
                Store.Call("drop", new { key = Pick(Keys) });
                break;
            default:
                Write();
                break;
        }
    }

    private void Write() => Store.Call(
        "set-two",
        new { one = Pick(Keys), other = Pick(Keys), stage = Pick(Stages), price = Pick(Prices), second = Pick(Prices) },
        answer => Note("rolled back", !answer.IsDone));

    private void Look()
    {
        var (stage, descending, limit) = (Pick(Stages), random.Next(2) == 0, Pick([1, 3, 100]));
        Store.Call("look", new { stage, descending, limit }, answer =>
        {
            Assert.True(answer.IsDone, answer.Message);
            var seen = JsonElement.Parse(answer.Fields[0].AsJson());
            var expected = Scan(seen.GetProperty("all").EnumerateArray(), stage, descending);
            Assert.Equal(expected.Take(limit), seen.GetProperty("page").EnumerateArray().Select(ToRow));
            Assert.Equal(expected.Length, seen.GetProperty("count").GetInt32());
            Note("found", expected.Length > limit);
        });
    }

    private void ReadPages()
    {
        var (stage, descending, limit) = (Pick(Stages), random.Next(2) == 0, random.Next(1, 5));
        var (from, to) = (Pick<int?>([null, null, -5, 0, 2]), Pick<int?>([null, null, 2, 10]));
        var states = ToList(Store.Execute("list-lot", new { }).Fields[0]);
        var key = Pick(Keys);
        Assert.Equal(Store.Execute("read-lot", new { key }).IsNegative ? 0 : 1, states.Count(state => ToRow(state).Key == key));

        var expected = Array.FindAll(
            Scan(states, stage, descending), row => (from is null || row.Number >= from) && (to is null || row.Number < to));
        string? after = null;
        foreach (var rows in expected.Chunk(limit).DefaultIfEmpty([]))
        {
            var page = Store.Execute("find-lot-by-stage", new { stage, from, to, descending, after, limit });
            Assert.Equal(rows, ToList(page.Fields[0]).Select(ToRow));
            after = page.Fields[1].IsNull ? null : page.Fields[1].AsString();
        }

        Assert.Null(after);
        Assert.Equal(expected.Length, Store.Execute("count-lot-by-stage", new { stage, from, to }).Fields[0].AsLong());
        Assert.All(Store.Groups, static group => Assert.True(group.HasEqualReplicas, "IX2: the replicas differ"));
        Note("moved", Keys.Any(one => Store.Find(Store.Groups[0].Id, one).Group != Store.Groups[0].Id));
    }

    private Row[] Scan(IEnumerable<JsonElement> states, string stage, bool descending)
    {
        var rows = states.Select(ToRow).Where(row => row.Stage == stage)
            .OrderBy(static row => row.Number).ThenBy(static row => row.Key, StringComparer.Ordinal);
        return [.. descending ? rows.Reverse() : rows];
    }

    private Row ToRow(JsonElement item)
    {
        var state = item.GetProperty("value");
        var hasMember = state.TryGetProperty(FirstWeight is null ? "price" : "weight", out var member);
        Note("new member", !hasMember);
        var number = hasMember ? member.Deserialize<decimal?>() : FirstWeight;
        return new Row($"{item.GetProperty("key")}", $"{state.GetProperty("stage")}", number);
    }

    private void CutOrRestore()
    {
        MoveKeysBack();
        var (id, originals) = (Value.Of("checkpoint"), Store.Groups[..2]);
        if (_checkpoint is null)
        {
            Array.ForEach(originals, group => Store.Submit(group, TransferOperations.Pack(TransferOperations.Cut, id)));
            _checkpoint = Array.ConvertAll(originals, static group =>
                group.Leader.TakeCuts()[0].Parts.TakeWhile(static part => !StateCut.IsOriginalGroup(part, out _)).ToArray());
            return;
        }

        foreach (var (group, parts) in originals.Zip(_checkpoint))
        {
            Store.Submit(group, TransferOperations.Pack(TransferOperations.Stage, id));
            foreach (var (number, part) in parts.Index())
            {
                Store.Submit(group, TransferOperations.Pack(TransferOperations.Load, id, Value.Of(number), Value.OfJson(part)));
            }

            Store.Submit(group, TransferOperations.Pack(TransferOperations.Ready, id, Value.Of(parts.Length)));
            Store.Submit(group, TransferOperations.Pack(TransferOperations.Commit, id));
        }

        _checkpoint = null;
        _seen.Add("restored");
    }

    private void MoveKeysBack()
    {
        Store.Settle();
        foreach (var (home, key) in MovingStore.Store.Originals.SelectMany(static home => Keys.Select(key => (home, key))))
        {
            for (var tries = 0; Store.Find(home, key).Group != home; tries++)
            {
                Assert.True(tries < 20, "the keys do not return");
                var holder = Store.Groups.Single(group => group.Id == Store.Find(home, key).Group);
                var range = holder.Leader.KeyRanges.Single(known => known.OriginalGroup == home && known.Range.Contains(key)).Range;
                Store.Move(home, key, range.To, home);
                Store.Settle();
            }
        }
    }

    private sealed record Row(string Key, string Stage, decimal? Number);
}
