using System.Runtime.Loader;
using Csmr.Mutation;
using Csmr.Replication.Machine;
using Csmr.TestKit.Machines;
using Csmr.UserCode;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities;

/// <summary>G7: a build that would spoil stored or waiting data is found, with its cure.</summary>
public sealed class MisfitTests
{
    private const string First = """
        #nullable enable
        using System;
        using System.Collections.Generic;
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
        /*hall*/ [Entity] public sealed class Hall { public void Open() { } internal void Hear(int seats) { } }
        /*ticket*/ [Entity] public sealed class Ticket
        {
            static readonly WorkflowName<Refund> Refunds = new("PayBack");
            private decimal _price;
            private int? _row;
            private DateTime _soldAt;
            private List<int> _scans = [];
            private Dictionary<string, int> _counts = [];
            private Dictionary<Day, string> _doors = [];
            public Receipt MarkPaid() => new(default);
            public void Sell(EntityContext context, Hold hold, Mail mail, Refund refund)
            {
                context.CallLater(nameof(Expire), TimeSpan.Zero, hold);
                context.Send<Hall>("main", nameof(Hall.Hear), 1);
                context.Enqueue("mails", mail);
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
    [InlineData("int? _row", "decimal? _row", null)]
    [InlineData("List<int> _scans", "long[] _scans", null)]
    [InlineData("Moved, Illness", "Lost, Moved, Illness", null)]
    [InlineData("int Minutes", "long Minutes, int Tries = 0", null)]
    [InlineData("string To, string Text", "string To", null)]
    [InlineData("Mail", "Letter", null)]
    [InlineData("decimal Amount", "[property: JsonPropertyName(\"amount\")] decimal Sum", null)]
    [InlineData("public Receipt MarkPaid", "[StoredName(\"MarkPaid\")] public Receipt Pay", null)]
    [InlineData("int seats", "[StoredName(\"seats\")] int chairs", null)]
    public void Change_IsRefusedWithItsCure_UnlessOldValuesMeanTheSame(string text, string other, string? expected)
    {
        var found = Compare(First.Replace(text, other, StringComparison.Ordinal), "Ticket");

        Assert.Equal(expected, found?[..Math.Min(found.Length, expected?.Length ?? found.Length)]);
    }

    [Theory]
    [InlineData("decimal _price", "int _price", "/*ticket*/", "[RetypedMembers(\"price\")]")]
    [InlineData("Amount", "Sum", "/*refund*/", "[RemovedMembers(\"amount\")]")]
    [InlineData("Hear", "Listen", "/*hall*/", "[RemovedMembers(\"Hear\")]")]
    [InlineData("Hear", "Listen", "internal void", "[StoredName(\"Hear\")] internal void")]
    [InlineData("Expire", "End", "private void", "[StoredName(\"Expire\")] private void")]
    public void Change_WithTheCureOfItsMessage_IsTaken(string text, string other, string place, string cure)
    {
        var changed = First.Replace(text, other, StringComparison.Ordinal);

        Assert.NotNull(Compare(changed, "Ticket"));
        Assert.Null(Compare(changed.Replace(place, cure, StringComparison.Ordinal), "Ticket"));
    }

    [Fact]
    public void Receiver_OfARenamedMessage_RefusesItForItsSenders()
    {
        IComparedBuild next = Read(Load(First.Replace("Hear", "Listen", StringComparison.Ordinal)), "Hall");

        Assert.True(next.FindMisfit(Read(Earlier, "Hall"), isCalledByWorkflows: false)!.IsOfOtherGroups);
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
        var factory = new MachineFactory(halls, MachineSettings.Defaults(halls.Definition), builds: null);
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
