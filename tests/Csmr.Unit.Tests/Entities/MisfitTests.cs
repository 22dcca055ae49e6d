using System.Runtime.Loader;
using Csmr.Machines;
using Csmr.Mutation;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.TestKit.Machines;
using Csmr.UserCode;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities;

/// <summary>G7: a build that would spoil stored or waiting data is found, with its advice.</summary>
public sealed class MisfitTests
{
    private const string First = """
        #nullable enable
        using System;
        using System.Collections.Generic;
        using System.ComponentModel.DataAnnotations;
        using System.Text.Json.Serialization;
        using Csmr.Entities;
        using Csmr.Work;

        public enum Day { Monday, Friday }
        public enum Reason { Moved, Illness }
        public sealed record Counts(Dictionary<string, int> All);
        public sealed record Hold(string Seat, int Minutes);
        public sealed record Mail(string To, string Text);
        /*refund*/ public sealed record Refund(decimal Amount, Reason Why);
        public sealed record Receipt(long Cents);
        public sealed class Price { public decimal Net { get; set; } public Tax Tax { get; set; } = new(); } public sealed class Tax { public int Rate { get; set; } }
        public sealed record Trip((string Start, string Goal) Way);
        public sealed record Note(int Number);
        [JsonDerivedType(typeof(Card), "card")] public abstract record Means; public sealed record Card : Means;
        [JsonConverter(typeof(CodeJson))] public readonly record struct Code(short Id);
        public sealed class CodeJson : JsonConverter<Code>
        {
            public override Code Read(
                ref System.Text.Json.Utf8JsonReader json, Type type, System.Text.Json.JsonSerializerOptions options) => default;
            public override void Write(System.Text.Json.Utf8JsonWriter json, Code code, System.Text.Json.JsonSerializerOptions options) =>
                json.WriteNullValue();
        }
        public enum Stage { Open, Paid } public enum Size { Small, Large }
        public sealed record Line(decimal Cost);
        public sealed class Bill { private List<Line> _lines = []; public IReadOnlyList<Line> Lines => _lines.AsReadOnly(); }
        [JsonDerivedType(typeof(Sold), "sold")] public abstract record Happened; public sealed record Sold(int Seats) : Happened;
        [RetypedMembers("share")] public sealed record Part(decimal Share);
        /*hall*/ [Creates, Entity] public sealed class Hall { public void Open() { } internal void Hear(int seats) { } }
        /*ticket*/ [Creates, Entity] public sealed class Ticket
        {
            static readonly WorkflowName<Refund> Refunds = new("PayBack");
            private decimal _price;
            private int? _row;
            private DateTime _soldAt;
            private List<int> _scans = [];
            private Dictionary<string, int> _counts = [];
            private Dictionary<Day, string> _doors = [];
            private string? _buyer = "";
            private Means? _means;
            private Code _code;
            [JsonConverter(typeof(JsonNumberEnumConverter<Stage>))] public Stage Stage { get; set; }
            [JsonConverter(typeof(JsonStringEnumConverter))] public Size? Size { get; set; }
            private Part? _part;
            private Mail? _mail;
            private short _points;
            static readonly QueueName<(string From, string Into)> Moves = new("moves");
            public int Shown => Half(); private int Half() => 1;
            public (decimal Gross, decimal Vat) Quote([Range(0, 9)] int count, [AllowedValues(1, 2)] int zone) => default;
            public void Close() { }
            /*first*/
            public void Post(EntityContext context, Bill bill)
            {
                context.Enqueue(Moves, ("a", "b"));
                context.Enqueue("bills", bill);
                context.Enqueue("log", new Sold(1));
                context.Enqueue("post", new { Town = "", Parcel = 1 });
                context.Enqueue("post", new { Town = "", Cause = "" });
            }
            private string _zip = ""; private Seat _seat = new(); private sealed class Seat { public int Floor; }
            public void Tell(EntityContext context, Price price, Trip trip, Note note)
            {
                context.Enqueue("prices", price);
                context.Enqueue("news", trip);
                context.Enqueue("news", note);
                Plan(context, nameof(Remind));
            }
            private static void Plan(EntityContext context, string method) => context.CallLater(method, TimeSpan.Zero, 1);
            private void Remind(int days) { }
            private void Unplanned() { }
            public Receipt MarkPaid() => new(default);
            public void Sell(EntityContext context, Hold hold, Refund refund)
            {
                context.CallLater(nameof(Expire), TimeSpan.Zero, hold);
                context.Send<Hall>("main", nameof(Hall.Hear), 1);
                context.Enqueue("mails", _mail!);
                context.StartWorkflow(Refunds, "id", refund);
            }
            private void Expire(Hold held) { }
        }
        """;

    private static readonly Type[] Earlier = Load(First);

    [Theory]
    [InlineData("decimal _price", "int _price", "'price' of Ticket was Decimal and is Int32, so stored or waiting values may not fit.")]
    [InlineData("int? _row", "int _row", "'row' of Ticket was Int32? and is Int32")]
    [InlineData("int? _row", "string? _row", "'row' of Ticket was Int32? and is String")]
    [InlineData("DateTime _soldAt", "DateOnly _soldAt", "'soldAt' of Ticket was DateTime and is DateOnly")]
    [InlineData("List<int> _scans", "HashSet<int> _scans", "'scans' of Ticket was List<Int32> and is HashSet<Int32>")]
    [InlineData("Dictionary<string, int> _counts = []", "Counts? _counts", "'counts' of Ticket was Dictionary<String, Int32> and is Counts")]
    [InlineData("Friday", "Saturday", "'friday' is gone from Day")]
    [InlineData("Minutes", "Seconds", "'minutes' is gone from Hold, but stored or waiting data may have it. For a rename")]
    [InlineData("int Minutes", "int Minutes, int Tries", "'tries' is new in Hold, and waiting data lack it.")]
    [InlineData("Hold held", "Hold held, int tries", "'tries' is new in Ticket.Expire, and waiting calls lack it.")]
    [InlineData("Hear", "Listen", "'Hear' is gone from the methods of Hall that get messages")]
    [InlineData("int seats", "int chairs", "'seats' is gone from Hall.Hear")]
    [InlineData("string To,", "string Recipient,", "'to' is gone from Mail")]
    [InlineData("Amount", "Sum", "'amount' is gone from Refund")]
    [InlineData("Moved, Illness", "Illness", "'moved' is gone from Reason")]
    [InlineData("\"mails\"", "\"letters\"", "'mails' is gone from the queues of Ticket")]
    [InlineData("PayBack", "Repay", "'PayBack' is gone from the workflows of Ticket")]
    [InlineData("MarkPaid", "Pay", "'MarkPaid' is gone from the operations of Ticket that workflows call")]
    [InlineData("long Cents", "long Euros", "'cents' is gone from Receipt")]
    [InlineData("Reason Why)", "Reason Why, decimal Rate)", "'rate' is new in Refund, and waiting data lack it.")]
    [InlineData("string Start, string Goal", "string Goal, string Start", "'way' of Trip has the item 'Start' at another position")]
    [InlineData("Remind", "Nudge", "'Remind' is gone from the later calls of Ticket")]
    [InlineData("private void Unplanned() { }", "", "'Unplanned' is gone from the later calls of Ticket")]
    [InlineData("int days", "[Range(1, 9)] int days", "'days' of Ticket.Remind has a new or narrower [Range]")]
    [InlineData("[JsonDerivedType(", "[JsonPolymorphic(TypeDiscriminatorPropertyName = \"kind\"), JsonDerivedType(", "'means' of Ticket had its")]
    [InlineData("short Id", "Guid Id", "'code' of Ticket was Code and is Code")]
    [InlineData("string? _buyer", "string _buyer", "'buyer' of Ticket cannot be null any more")]
    [InlineData(
        "private string _zip = \"\"; private Seat _seat = new(); private sealed class Seat {",
        "private Seat _seat = new(); private sealed class Seat { public string PostCode = \"\";",
        "'zip' is gone from Ticket, but stored or waiting data may have it. If it is 'postCode' of Seat now")]
    [InlineData(
        "public decimal Net { get; set; } public Tax Tax { get; set; } = new(); } public sealed class Tax {",
        "public Tax Tax { get; set; } = new(); } public sealed class Tax { public decimal Net { get; set; }",
        "'net' is gone from Price")]
    [InlineData("string From, string Into", "string Into, string From", "'moves' of the queues of Ticket has the item 'From' at another")]
    [InlineData("decimal Gross, decimal Vat", "decimal Vat, decimal Gross", "'Quote' of the results that workflows have of Ticket has the")]
    [InlineData("{ Open, Paid }", "{ New, Open, Paid }", "'stage' of Ticket has stored Open as 0, which now means another member")]
    [InlineData("Small, Large", "Small, Big", "'Large' is gone from Size")]
    [InlineData("decimal Cost", "decimal Fee", "'cost' is gone from Line")]
    [InlineData("\"sold\"", "\"sale\"", "'sold' is gone from the derived classes of Happened")]
    [InlineData("decimal Share", "int Share", "'share' of Part was Decimal and is Int32")]
    [InlineData("public void Close() { }", "public int Close() => 1;", "'Close' of the results that workflows have of Ticket had no result")]
    [InlineData("public void Close() { }", "", "'Close' is gone from the operations of Ticket that workflows call")]
    [InlineData("int count", "int number", "'count' is gone from Ticket.Quote")]
    [InlineData("Range(0, 9)", "Range(0, 9, MinimumIsExclusive = true)", "'count' of Ticket.Quote has a new or narrower [Range]")]
    [InlineData("AllowedValues(1, 2)", "AllowedValues(1)", "'zone' of Ticket.Quote has a new or narrower [AllowedValues]")]
    [InlineData("Parcel = 1", "Packet = 1", "'parcel' is gone from the queues of Ticket")]
    [InlineData("/*first*/", "public int Peek() => new { X = 1 }.X;", null)]
    [InlineData("Half", "Third", null)]
    [InlineData("{ Open, Paid }", "{ Open, Settled, Late }", null)]
    [InlineData("AllowedValues(1, 2)", "AllowedValues(1, 2, 3)", null)]
    [InlineData("Reason Why)", "Reason Why, decimal Rate = 1, string? Remark = null)", null)]
    [InlineData("short Id", "long Id", null)]
    [InlineData("int? _row", "decimal? _row", null)]
    [InlineData("List<int> _scans", "long[] _scans", null)]
    [InlineData("Moved, Illness", "Lost, Moved, Illness", null)]
    [InlineData("int Minutes", "long Minutes, int Tries = 0", null)]
    [InlineData("string To, string Text", "string To", null)]
    [InlineData("Mail", "Letter", null)]
    [InlineData("decimal Amount", "[property: JsonPropertyName(\"amount\")] decimal Sum", null)]
    [InlineData("public Receipt MarkPaid", "[StoredName(\"MarkPaid\")] public Receipt Pay", null)]
    [InlineData("int seats", "[StoredName(\"seats\")] int chairs", null)]
    public void Change_IsRefusedWithItsAdvice_UnlessOldValuesMeanTheSame(string text, string other, string? expected)
    {
        var found = Compare(First.Replace(text, other, StringComparison.Ordinal), "Ticket");

        Assert.Equal(expected, found?[..Math.Min(found.Length, expected?.Length ?? found.Length)]);
    }

    [Theory]
    [InlineData("decimal _price", "int _price", "/*ticket*/", "[RetypedMembers(\"price\")]")]
    [InlineData("decimal Share", "int Share", "(\"share\")", "(\"share\", \"share\")")]
    [InlineData("Amount", "Sum", "/*refund*/", "[RemovedMembers(\"amount\"), RetypedMembers(\"sum\")]")]
    [InlineData("Hear", "Listen", "/*hall*/", "[RemovedMembers(\"Hear\")]")]
    [InlineData("Hear", "Listen", "internal void", "[StoredName(\"Hear\")] internal void")]
    [InlineData("Expire", "End", "private void End", "[StoredName(\"Expire\")] private void End")]
    public void Change_WithTheAdviceOfItsMessage_IsTaken(string text, string other, string place, string advice)
    {
        var changed = First.Replace(text, other, StringComparison.Ordinal);

        Assert.NotNull(Compare(changed, "Ticket"));
        Assert.Null(Compare(changed.Replace(place, advice, StringComparison.Ordinal), "Ticket"));
    }

    [Fact]
    public void Member_ThatIsMovedRenamedAndWidened_IsFound()
    {
        var changed = First.Replace("private short _points;", "", StringComparison.Ordinal)
            .Replace("public int Floor;", "public int Floor; public long Score;", StringComparison.Ordinal);

        Assert.StartsWith("'points' is gone from Ticket", Compare(changed, "Ticket"), StringComparison.Ordinal);
    }

    [Fact]
    public void OneOfTwoTypesOfAQueue_ThatIsReplaced_IsComparedWithItsSuccessor()
    {
        var changed = First.Replace("Note(int", "Note(string", StringComparison.Ordinal).Replace("Note", "Memo", StringComparison.Ordinal);

        Assert.StartsWith("'number' of Memo was Int32 and is String", Compare(changed, "Ticket"), StringComparison.Ordinal);
    }

    [Fact]
    public void Receiver_OfARenamedMessage_RefusesItForItsSenders()
    {
        var next = Read(Load(First.Replace("Hear", "Listen", StringComparison.Ordinal)), "Hall");

        Assert.True(next.OpenGate(Read(Earlier, "Hall"), isCalledByWorkflows: false).Misfit!.IsOfOtherGroups);
    }

    [Fact]
    public void RenamedMethod_ThatNoWorkflowCanCall_IsTaken() => Assert.Null(
        Read(Load(First.Replace("MarkPaid", "Pay", StringComparison.Ordinal)), "Ticket").FindMisfit(Read(Earlier, "Ticket"), false));

    [Theory]
    [InlineData(true, "build.misfits")]
    [InlineData(false, "")]
    public void Switch_WithAMisfit_IsRefused_IfTheGroupHasHadData(bool hasData, string code)
    {
        var halls = Read(Earlier, "Hall");
        var factory = new MachineFactory(new MachineBuild("", halls, MachineSettings.Defaults(halls.Definition)), builds: null);
        factory.Raise(Levels.Newest, MachineDefinition.FirstVersion);
        var executor = new Executor(factory, new GroupId("halls"), retentionMs: 1000);
        var open = new WireWriter();
        new MachineUnderTest(halls).Invocation("open", ("key", "k")).Write(open);

        Assert.True(Execute(BuildSwitch.Pack("first", "first")).IsDone);
        Assert.True(!hasData || Execute(open.ToArray()).IsDone);
        Assert.Equal(code, Execute(BuildSwitch.Pack("first", "second", "It does not fit.")).Code);

        Outcome Execute(byte[] packed) => executor.Execute(packed, new ApplyContext(new Slot(1), 1, default), isRead: false);
    }

    private static string? Compare(string source, string entity) =>
        Read(Load(source), entity).FindMisfit(Read(Earlier, entity), isCalledByWorkflows: true);

    private static EntityType Read(Type[] build, string name) => MachineAssemblies.GetEntity(build.Single(type => type.Name == name));

    private static Type[] Load(string source)
    {
        using var assembly = new MemoryStream(SourceAssembly.Compile("Tickets", source));
        return new AssemblyLoadContext("build").LoadFromStream(assembly).GetTypes();
    }
}
