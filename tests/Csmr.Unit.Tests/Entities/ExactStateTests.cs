using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Csmr.Entities;
using Csmr.Machines;
using Csmr.TestKit.Machines;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities;

/// <summary>G6: a state comes back as it was, or the call fails and says why.</summary>
public sealed class ExactStateTests
{
    private static readonly ApplyContext Earlier = new(new Slot(1), 1000, default) { Level = Replay.NamesBuilds };

    [Theory]
    [InlineData(typeof(Post), "ann ann bo", "1 1 2")]
    [InlineData(typeof(Bill), "a a a", "10 10 10")]
    [InlineData(typeof(Ranking), "a bb ccc", "1 2 3")]
    [InlineData(typeof(Doors), "a b c", "1/1 2/2 3/3")]
    [InlineData(typeof(Prices), "Tea TEA x", "none found none")]
    [InlineData(typeof(Sorted), "b B a", "b B,b B,a,b")]
    [InlineData(typeof(Cursor), "a b c", "1 2 3")]
    [InlineData(typeof(Rights), "a a all a", "all custom custom all")]
    [InlineData(typeof(Phases), "b a", "A B")]
    [InlineData(typeof(Limited), "a a a", "5 5 5")]
    [InlineData(typeof(Frozen), "Tea TEA x", "none found none")]
    public void State_AfterEachCall_IsThatOfAPlainObject(Type entity, string arguments, string expected) =>
        Assert.Equal(expected, string.Join(' ', RunAll(new MachineUnderTest(new EntityType(entity)), arguments)));

    [Theory]
    [InlineData("emoji", "Odd._uses has half of a surrogate pair, which is no text. Cut texts between characters")]
    [InlineData("comparer", "Odd._numbers would come back with another comparer. Give the comparer in the field's initializer")]
    [InlineData("converter", "Odd._rounded would come back with another value. Use a type whose JSON has all its data")]
    [InlineData("local", "Odd._time would come back with another value.")]
    [InlineData("derived", "Odd._node would come back as another type. Declare it with its own type")]
    [InlineData("circle", "Node.Next refers to an object that contains it. Store a key")]
    [InlineData("deep", "Node.Next is nested more than 30 deep. Keep the objects in a list")]
    [InlineData("view", "Odd._names shares an object with another member, and would come back with a copy. Store a copy")]
    [InlineData("buffer", "Odd._buffer is a buffer, and would come back with its first item alone. Use an array.")]
    [InlineData("json-child", "Odd._child shares an object with another member")]
    [InlineData("json-case", "Odd._document would come back with another value.")]
    [InlineData("own-list", "Odd._names would come back as another type.")]
    [InlineData("changed-item", "Odd._ranks would come back in another order.")]
    public void State_ThatCannotComeBack_FailsTheCall_WithClassMemberAndAdvice(string how, string expected)
    {
        var odd = new MachineUnderTest(new EntityType(typeof(Odd)));
        Run(odd, "nothing");
        var before = odd.Snapshot();

        Assert.StartsWith($"Fault entity.loses-value: {expected}", Run(odd, how));
        Assert.Equal(before, odd.Snapshot());
    }

    [Theory]
    [InlineData(8)]
    [InlineData(9)]
    public void StaticCollection_ThatAFieldBeginsWith_IsNotFilledByARead(int level)
    {
        var (members, context) = (new MachineUnderTest(new EntityType(typeof(Member))), Earlier with { Level = level });
        string Call(string key, string role) =>
            members.Apply(members.Invocation("run", ("key", key), ("text", role)), context)["result"].AsString();

        Assert.Equal(["read,admin", "read,admin,x", "read,y"], [Call("a", "admin"), Call("a", "x"), Call("b", "y")]);
    }

    [Fact]
    public void StaticObjects_ThatAStateHolds_StayAsTheyAre()
    {
        var homes = new MachineUnderTest(new EntityType(typeof(Home)));

        Assert.Equal("True 2", Run(homes, "tag"));
        Assert.EndsWith("+Address.Unknown, which all keys share. Store a copy of it. Nothing was changed.", Run(homes, "move"));
        Assert.Equal(("", "True 3", "True 2"), (Address.Unknown.City, Run(homes, "tag"), Run(homes.Fresh(), "tag")));
    }

    [Theory]
    [InlineData(typeof(Bill), "a a", "10 20", "20 20")]
    [InlineData(typeof(Phases), "b", "A", "neither")]
    [InlineData(typeof(Post), "ann bo", "1 2", "2 2")]
    [InlineData(typeof(Post), "ann ann", "1 2", "3 4")]
    public void State_FromLevel8_KeepsItsData_AndGoesOnRightlyIfItCan(Type entity, string arguments, string then, string now)
    {
        var machine = new MachineUnderTest(new EntityType(entity));

        Assert.Equal(then, string.Join(' ', RunAll(machine, arguments, Earlier)));
        Assert.Equal(1, machine.Snapshot()[0]);
        Assert.Equal(now, string.Join(' ', RunAll(machine, arguments)));
    }

    [Fact]
    public void Group_WithEntitiesFromLevel8_WarnsOnceOfWhatItCouldStoreThere_AndFailsFromLevel11()
    {
        var warnings = new List<string>();
        var odd = new MachineUnderTest(new EntityType(typeof(Odd)) { Warn = warnings.Add });
        Run(odd, "nothing", Earlier);
        var later = Earlier with { Level = Levels.RefusesAllLosses - 1 };

        Assert.Equal(["done", "done"], RunAll(odd.Copy(), "converter converter", later));
        Assert.StartsWith("Odd._rounded would come back with another value.", Assert.Single(warnings));
        Assert.Equal("done", Run(Move(odd), "converter", later));
        Assert.StartsWith("Fault entity.loses-value: Odd._rounded", Run(odd, "converter"));
        Assert.StartsWith("Fault entity.loses-value: Odd._late would come back with another comparer", Run(odd, "late-comparer", later));
    }

    [Fact]
    public void NotesAndStrictness_SurviveSnapshotsMovesRestoresAndUndo_AndStayOutOfTheJson()
    {
        var (type, odd) = (new EntityType(typeof(Cursor)), new MachineUnderTest(new EntityType(typeof(Odd))));
        var cursor = new MachineUnderTest(type);
        Run(cursor, "a");
        Run(odd, "nothing");
        var restored = odd.Fresh();
        restored.Succeed(odd);
        var later = Earlier with { Level = Levels.RefusesAllLosses - 1 };

        Assert.Equal("""{"all":[{"rank":1}],"current":{"rank":1}}""", cursor.Call("read-cursor", ("key", "k"))["value"].ToString());
        Assert.Equal(cursor.Snapshot(), Move(cursor).Snapshot());
        Assert.All([cursor.Copy(), Move(cursor)], static copy => Assert.Equal(["2", "3"], RunAll(copy, "a a")));
        Assert.All([odd.Copy(), Move(odd), restored], copy => Assert.StartsWith("Fault", Run(copy, "converter", later)));

        var machine = (IUndoableStateMachine)type.Create(MachineSettings.Defaults(type.Definition));
        machine.Restore(cursor.Snapshot());
        var delete = cursor.Invocation("delete", ("key", "k"));
        var saved = machine.Save(delete, default);
        machine.Apply(delete, default);
        machine.PutBack(saved);
        machine.Apply(cursor.Invocation("run", ("key", "k"), ("text", "")), default);
        Assert.Equal(Value.Of(3), machine.Apply(cursor.Invocation("run", ("key", "k"), ("text", "")), default).Fields[0]);
    }

    [Fact]
    public void NewBuild_WhoseComparerJoinsTwoStoredKeys_CannotReadTheEntity()
    {
        var old = new MachineUnderTest(new EntityType(typeof(Sorted)));
        RunAll(old, "b B");
        var next = new MachineUnderTest(new EntityType(typeof(SortedWithoutCase)));
        next.Restore(old.Snapshot());

        Assert.Contains("class SortedWithoutCase cannot read the stored member 'words'", Run(next, "a"));
    }

    private static MachineUnderTest Move(MachineUnderTest source)
    {
        var target = source.Fresh();
        source.CaptureItems().ToList().ForEach(target.Take);
        return target;
    }

    private static string[] RunAll(MachineUnderTest machine, string arguments, ApplyContext? context = null) =>
        [.. arguments.Split(' ').Select(text => Run(machine, text, context))];

    private static string Run(MachineUnderTest machine, string text, ApplyContext? context = null)
    {
        var call = machine.Invocation("run", ("key", "k"), ("text", text));
        var answer = context is { } given ? machine.Apply(call, given) : machine.Apply(call);
        return answer.Outcome.IsDone ? answer["result"].ToString() : answer.ToString();
    }

    [Entity]
    [Creates]
    private sealed class Member
    {
        private static readonly HashSet<string> Defaults = ["read"];
        private HashSet<string> _roles = Defaults;

        public string Run(string text) => string.Join(',', _roles = [.. _roles, text]);
    }

    [Entity]
    [Creates]
    private sealed class Post
    {
#pragma warning disable CA1859 // The interface is what is tested.
        private readonly ICollection<string> _likes = new HashSet<string>();
#pragma warning restore CA1859

        public int Run(string text)
        {
            _likes.Add(text);
            return _likes.Count;
        }
    }

    private sealed class Stage(string name)
    {
        public static readonly Stage Open = new("open");
        public static readonly Stage Paid = new("paid");

        public string Name => name;
    }

    [Entity]
    [Creates]
    private sealed class Bill
    {
        private Stage _stage = Stage.Open;
        private int _charged;

        public int Run(string text)
        {
            _charged += _stage == Stage.Paid ? 0 : 10;
            _stage = Stage.Paid;
            return _charged;
        }
    }

    [Entity]
    [Creates]
    private sealed class Ranking
    {
        private readonly SortedSet<string> _order;
        private readonly Dictionary<string, int> _points = [];

        public Ranking() => _order = new(Comparer<string>.Create((a, b) => _points.GetValueOrDefault(a) - _points.GetValueOrDefault(b)));

        public int Run(string text)
        {
            _points[text] = text.Length;
            _order.Add(text);
            return _order.Count;
        }
    }

    [Entity]
    [Creates]
    private sealed class Doors
    {
        private readonly HashSet<string> _open;
        private readonly HashSet<string> _done;

        public Doors() => _open = _done = [];

        public string Run(string text) => _open.Add(text) ? $"{_open.Count}/{_done.Count}" : "";
    }

    [Entity]
    [Creates]
    private sealed class Prices
    {
        private IReadOnlyDictionary<string, int>? _prices;

        public string Run(string text)
        {
            var answer = _prices?.ContainsKey(text) == true ? "found" : "none";
            _prices ??= new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { [text] = 1 }.AsReadOnly();
            return answer;
        }
    }

    [Entity]
    [Creates]
    private sealed class Frozen
    {
        private IReadOnlyDictionary<string, int>? _prices;

        public string Run(string text)
        {
            var answer = _prices?.ContainsKey(text) == true ? "found" : "none";
            _prices ??= new[] { KeyValuePair.Create(text, 1) }.ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);
            return answer;
        }
    }

    [Entity("sorted")]
    [Creates]
    private sealed class Sorted
    {
        private ImmutableSortedDictionary<string, int> _words = ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal);

        public string Run(string text) => string.Join(',', (_words = _words.Add(text, 1)).Keys);
    }

    [Entity("sorted")]
    [Creates]
    private sealed class SortedWithoutCase
    {
        private readonly Dictionary<string, int> _words = new(StringComparer.OrdinalIgnoreCase);

        public int Run(string text) => _words[text] = 1;
    }

    [Entity]
    [EarlierRules]
    [Creates]
    private sealed class Rights
    {
        private static readonly IReadOnlyList<string> All = ["*"];
        private static readonly (string Name, ImmutableArray<int> Unset) Spare = ("all", default);
        private IReadOnlyList<string> _rights = All;

        public string Run(string text)
        {
            var before = _rights == All ? Spare.Name : "custom";
            _rights = text == "all" ? All : ["*"];
            return before;
        }
    }

    private sealed class Phase
    {
        public static readonly Phase A = new();
        public static readonly Phase B = new();
    }

    [Entity]
    [Creates]
    private sealed class Phases
    {
        private Phase _phase = Phase.A;

        public string Run(string text)
        {
            var before = _phase == Phase.A ? "A" : _phase == Phase.B ? "B" : "neither";
            _phase = text == "b" ? Phase.B : Phase.A;
            return before;
        }
    }

    private sealed class Player
    {
        public int Rank { get; set; }
    }

    [Entity]
    [Creates]
    private sealed class Cursor
    {
        private readonly List<Player> _all = [];
        private Player? _current;

        public int Run(string text)
        {
            if (_current is null)
            {
                _all.Add(_current = new Player());
            }

            _current.Rank++;
            return _all[0].Rank;
        }

        public void Delete(EntityContext context) => context.Delete();
    }

    private sealed class Limit(string name)
    {
        public string Name => name;

        [JsonIgnore]
        public int Most { get; } = 5;
    }

    [Entity]
    [Creates]
    private sealed class Limited
    {
        private Limit? _limit;

        public int Run(string text) => (_limit ??= new Limit(text)).Most;
    }

    private sealed class Address
    {
        public static readonly Address Unknown = new();

        public string City { get; set; } = "";
    }

    [Entity]
    [Creates]
    private sealed class Home
    {
        private static readonly List<string> Usual = ["new"];
        private readonly List<string> _tags = Usual;
        private readonly Address _address = Address.Unknown;

        public string Run(string text)
        {
            _tags.Add(text);
            _address.City = text == "move" ? "Lima" : _address.City;
            return $"{_address == Address.Unknown} {_tags.Count}";
        }
    }

    private class Node
    {
        public Node? Next { get; set; }
    }

    private sealed class Leaf : Node;

    [System.Runtime.CompilerServices.InlineArray(4)]
    private struct Four
    {
        private int _first;
    }

    private sealed class By(bool down) : IComparer<int>
    {
        public int Compare(int x, int y) => down ? y - x : x - y;
    }

    private sealed class Capitals : System.Collections.ObjectModel.Collection<string>
    {
        protected override void InsertItem(int index, string item) => base.InsertItem(index, item.ToUpperInvariant());
    }

    private sealed class WholeNumber : JsonConverter<decimal>
    {
        public override decimal Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetDecimal();

        public override void Write(Utf8JsonWriter writer, decimal value, JsonSerializerOptions options) =>
            writer.WriteNumberValue((int)value);
    }

    [Entity]
    [EarlierRules]
    [Creates]
    private sealed class Odd
    {
        private readonly Dictionary<string, int> _uses = [];
        private readonly SortedSet<Player> _ranks =
            new(Comparer<Player>.Create(static (a, b) => a.Rank - b.Rank)) { new(), new() { Rank = 1 } };
        private SortedSet<int> _numbers = new(new By(down: false));
        private SortedSet<int>? _late;
        private ICollection<string>? _names;
        private DateTime _time;
        private Node? _node;
        private Four? _buffer;
        private JsonObject _document = [];
        private JsonArray? _child;

        [JsonConverter(typeof(WholeNumber))]
        private decimal _rounded;

        public string Run(string text)
        {
            _ = text switch
            {
                "emoji" => _uses["ab😀"[..3]] = 1,
                "comparer" => _numbers = new(new By(down: true)),
                "late-comparer" => _late = new(new By(down: true)),
                "converter" => _rounded += 1.5m,
                "local" => _time = DateTime.SpecifyKind(_time, DateTimeKind.Local),
                "derived" => _node = new Leaf(),
                "circle" => (_node = new Node()).Next = _node,
                "deep" => _node = Enumerable.Range(0, 40).Aggregate(new Node(), static (next, _) => new Node { Next = next }),
                "view" => _names = _uses.Keys,
                "buffer" => _buffer = default(Four),
                "json-child" => _document["items"] = _child = [],
                "json-case" => _document = new(new JsonNodeOptions { PropertyNameCaseInsensitive = true }),
                "own-list" => _names = new Capitals(),
                "changed-item" => _ranks.Min!.Rank = 2,
                _ => (object)(_numbers, _late, _names, _buffer, _child),
            };
            return "done";
        }
    }
}
