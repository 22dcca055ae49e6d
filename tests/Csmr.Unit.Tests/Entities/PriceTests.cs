using System.Reflection;
using Csmr.Harness;
using Csmr.UserCode;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Counting;

namespace Csmr.Unit.Tests.Entities;

/// <summary>
/// G8: prices decide whether a logged call fails, so a changed price changes how old logs replay. <c>prices.txt</c> has the released
/// ones. <c>CSMR_APPROVE</c> does not write it: add a new row by hand, with the figures that this test prints.
/// </summary>
public sealed class PriceTests
{
    // The meter checks the depth only above a few frames.
    private const int DepthAtStart = 100;
    private const int SearchedMax = 1 << 20;

    private const string Surroundings = """
        using System; using System.Buffers; using System.Collections; using System.Collections.Generic;
        using System.Collections.Immutable; using System.Collections.Specialized; using System.ComponentModel.DataAnnotations;
        using System.Diagnostics; using System.IO; using System.Linq; using System.Numerics; using System.Runtime.CompilerServices;
        using System.Runtime.InteropServices; using System.Security.Cryptography; using System.Text; using System.Text.Json;
        using System.Text.Json.Nodes; using System.Text.RegularExpressions; using Csmr.Entities;

        [Creates, Entity] public sealed class Empty { public void Touch() { } }
        public sealed class Own : IValidatableObject
        {
            public int Plain { get; set; }
            public int Computed => Plain + 1;
            public static int Same(int number) => number;
            public static int Down(int depth) => depth == 0 ? 0 : 1 + Down(depth - 1);
            public override string ToString() => "own";
            public IEnumerable<ValidationResult> Validate(ValidationContext context) => null;
        }
        public struct Pair(long both) { public long One = both, Other = both; }
        public static class Initialized { static Initialized() { Made = new byte[5000]; } public static readonly byte[] Made; }
        public sealed class Context : EntityContext
        {
            public override string Key => "key";
            public override DateTimeOffset Now => default;
            public override bool IsNew => false;
            public override Random Random => null;
            public override Guid NewGuid() => default;
            public override T Settings<T>() => default;
            public override void Delete() { }
            public override void CallLater(string method, TimeSpan delay, params object[] arguments) { }
            public override int CancelCalls(string method, params object[] arguments) => 0;
        }
        public sealed partial class Rows
        {
            object made;
            int n = 80;
            decimal money = 1.5m;
            string text = new('a', 80), json = $"[{new string(' ', 78)}]";
            byte[] bytes = new byte[80];
            int[] array = new int[80], two = [2, 1];
            List<int> list = [.. Enumerable.Range(0, 80)], pair = [2, 1];
            List<string> texts = [.. Enumerable.Repeat("a", 80)];
            HashSet<int> set = [.. Enumerable.Range(0, 80)];
            Dictionary<int, int> map = Enumerable.Range(0, 80).ToDictionary(one => one);
            LinkedList<int> linked = new(new int[80]);
            Queue<int> queue = new(new int[80]);
            Stack<int> stack = new(new int[80]);
            ImmutableList<int> immutable = [.. new int[80]];
            StringBuilder builder = new(new string('a', 80));
            MemoryStream stream = Grown();
            BigInteger big = BigInteger.One << 8000;
            Random random = new(1);
            Regex regex = new("a");
            Match match = Regex.Match("aa", "a");
            SHA256 sha = SHA256.Create();
            Own own = new();
            Lazy<int> lazy = new(() => 1);
            Func<int> function = () => 1;
            EntityContext context = new Context();
            Exception failure = new FormatException();
            static MemoryStream Grown() { var grown = new MemoryStream(); grown.SetLength(80); return grown; }
        }
        """;

    [Fact]
    public void Prices_AreTheReleasedOnes()
    {
        var rows = File.ReadLines(Repository.At("tests", "Csmr.Unit.Tests", "Entities", "prices.txt"))
            .Where(static line => line.Length > 0 && line[0] != '#')
            .ToArray();
        string[] codes = [.. rows.Select(static row => row.Split(" | ", 2)[1])];
        using var folder = new BuildFolder();
        var counted = Compile(folder, codes);

        var measured = codes.Select((code, at) => $"{Measure(counted.GetMethod($"Row{at}")!)} | {code}");
        var changed = measured.Except(rows, StringComparer.Ordinal).ToArray();

        Assert.NotEmpty(rows);
        Assert.True(changed.Length == 0, $"A changed price needs a new level. These rows differ from prices.txt:\n{string.Join('\n', changed)}");
    }

    private static Type Compile(BuildFolder folder, string[] codes)
    {
        var methods = codes.Select(static (code, at) => $"public void Row{at}() {{ {code} }}\n");
        var source = $"#define TRACE\n#define DEBUG\n{Surroundings}\npartial class Rows {{ {string.Concat(methods)} }}";
        var written = Build.LoadToCompare(folder.Compile("Prices", source, isOptimized: true));
        return MachineAssemblies.GetEntity(written.GetType("Empty")!).Code.Running.Assembly.GetType("Rows")!;
    }

    private static string Measure(MethodInfo row)
    {
        var steps = FindSmallest(steps => Passes(row, new MeterLimits(steps, SearchedMax), MeterLimits.DepthMax));
        var depth = FindSmallest(depth => Passes(row, new MeterLimits(SearchedMax, SearchedMax), DepthAtStart + depth));
        var bytes = FindSmallest(bytes => Passes(row, new MeterLimits(SearchedMax, bytes), MeterLimits.DepthMax));
        return $"{steps,6} {depth,4} {bytes,6}";
    }

    private static int FindSmallest(Func<int, bool> passes)
    {
        var low = 0;
        var high = SearchedMax;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (passes(middle))
            {
                high = middle;
            }
            else
            {
                low = middle + 1;
            }
        }

        return low;
    }

    private static bool Passes(MethodInfo row, MeterLimits limits, int depthMax)
    {
        var run = row.CreateDelegate<Action>(Activator.CreateInstance(row.DeclaringType!));
        using var meter = Meter.Begin(limits, depthMax);
        meter.Depth = DepthAtStart;
        try
        {
            run();

            // A method hands in the last rounds of its loops without a check.
            meter.Spend(0);
            return true;
        }
        catch (Exception) when (meter.IsOver)
        {
            return false;
        }
    }
}
