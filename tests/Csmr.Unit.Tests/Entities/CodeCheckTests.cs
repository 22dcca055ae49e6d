using System.Reflection;
using Csmr.TestKit.Machines;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Checks;

namespace Csmr.Unit.Tests.Entities;

public sealed class CodeCheckTests(WrittenEntities<CodeCheckTests> entities) : IClassFixture<WrittenEntities<CodeCheckTests>>
{
    private const string Converter = """
        class C : JsonConverter<long>
        {
            public override long Read(ref Utf8JsonReader r, Type t, JsonSerializerOptions o) => DateTime.UtcNow.Ticks;
            public override void Write(Utf8JsonWriter w, long v, JsonSerializerOptions o) => w.WriteNumberValue(v);
        }
        """;

    private const string Tax = """
        static readonly ImmutableDictionary<string, int> Tax = new Dictionary<string, int> { ["de"] = 19, ["fr"] = 20 }.ToImmutableDictionary();
        """;

    [Theory]
    [InlineData("=> Make<Stamp>().Id; static T Make<T>() where T : new() => new();", "Guid.NewGuid")]
    [InlineData("=> Make<Random>().Next(); static T Make<T>() where T : new() => new();", "new Random()")]
    [InlineData("=> new Lazy<Stamp>().Value.Id;", "Guid.NewGuid")]
    [InlineData("=> JsonSerializer.Deserialize<List<Stamp>>(\"[{}]\")[0].Id;", "Guid.NewGuid")]
    [InlineData("=> JsonSerializer.Deserialize(\"{}\", typeof(Stamp));", "Guid.NewGuid")]
    [InlineData("=> Activator.CreateInstance(typeof(Stamp));", "Guid.NewGuid")]
    [InlineData("=> JsonSerializer.Serialize(new A()); class A { public DateTime At => DateTime.Now; }", "DateTime.Now")]
    [InlineData($"=> _at; [JsonConverter(typeof(C))] long _at; {Converter}", "DateTime.UtcNow")]
    [InlineData($"=> 0; public void M(A a) {{ }} public record A([property: JsonConverter(typeof(C))] long At); {Converter}", "DateTime.UtcNow")]
    [InlineData("=> 0; public void M([V] int a) { } class V : ValidationAttribute { public override bool IsValid(object o) => DateTime.Today.Day > 1; }", "DateTime.Today")]
    [InlineData("=> 0; public void M(A a) { } [JsonDerivedType(typeof(B), 1)] public class A; public class B : A { public Stamp S; }", "Guid.NewGuid")]
    [InlineData("=> Of<A>(); static long Of<T>() where T : I => T.N; interface I { static abstract long N { get; } } class A : I { public static long N => Environment.TickCount; }", "TickCount")]
    [InlineData("=> ((I)new B()).N(); interface I { int N(); } class A : I { int I.N() => Environment.TickCount; } class B : A;", "TickCount")]
    [InlineData("=> Of<DateTime>(); static T Of<T>() where T : IParsable<T> => T.Parse(\"12:00\", null);", "DateTime.Parse")]
    [InlineData("=> ++OfFile.Count;", "the static field OfFile.Count")]
    public void Code_ThatNoInstructionCalls_IsChecked(string body, string member) => AssertFinding(body, member, isError: true);

    [Theory]
    [InlineData("=> new[] { 1, 2 }.Shuffle();", "Enumerable.Shuffle")]
    [InlineData("=> ECDsa.Create().SignData([1], HashAlgorithmName.SHA256);", "ECDsa.SignData")]
    [InlineData("=> RSA.Create().ExportRSAPublicKey();", "RSA.Create")]
    [InlineData("=> Aes.Create().IV;", "SymmetricAlgorithm.IV")]
    [InlineData("=> new HMACSHA256().ComputeHash([1]);", "new HMACSHA256()")]
    [InlineData("=> ActivityTraceId.CreateRandom();", "CreateRandom")]
    [InlineData("=> Activator.CreateInstance(typeof(Random));", "new Random()")]
    [InlineData("{ var type = typeof(DateTime); return type.GetProperty(\"UtcNow\").GetValue(null); }", "DateTime.UtcNow")]
    [InlineData("=> Path.GetFullPath(\"a\");", "Path.GetFullPath")]
    [InlineData("=> XDocument.Load(\"a.xml\").ToString();", "XDocument.Load")]
    [InlineData("=> Environment.CurrentManagedThreadId;", "CurrentManagedThreadId")]
    [InlineData("=> Convert.ChangeType(\"2030-01-01T00:00:00Z\", typeof(DateTime));", "Convert.ChangeType")]
    [InlineData("=> JsonNode.Parse(\"1\").GetValue<DateTime>();", "JsonNode.GetValue")]
    [InlineData("=> (DateTime)new XElement(\"a\");", "XElement.op_Explicit")]
    [InlineData("=> string.Format(\"size {0:zzz}\", new DateTime(n));", "String.Format")]
    [InlineData("=> Parts().Select(p => p.GetHashCode()).First(); object[] Parts() => [\"a\"];", "Object.GetHashCode")]
    [InlineData("=> Enumerable.Range(0, 14).Select(i => ($\"k{i}\", i)).ToFrozenSet().First();", "depends on the order of FrozenSet")]
    [InlineData($"=> string.Join(',', Tax.Keys); {Tax}", "depends on the order of ImmutableDictionary")]
    [InlineData($"=> Tax; {Tax}", "depends on the order")]
    [InlineData($"{{ foreach (var one in All) return one.Key; return 0; }} static IReadOnlyDictionary<string, int> All => Tax; {Tax}", "depends on the order")]
    [InlineData("=> 0; public string M(ImmutableHashSet<string> all) => all.First();", "depends on the order")]
    [InlineData($"=> Tax.OrderBy(t => t.Value).First().Key; {Tax}", "depends on the order")]
    [InlineData("=> DateOnly.ParseExact(\"03-15\", \"MM-dd\");", "takes the year")]
    [InlineData("=> DateTime.ParseExact(\"\", \"yyyy-MM-ddZ\", null);", "DateTime.ParseExact")]
    [InlineData($"=> Tax.Sum(t => 1.0 / t.Value); {Tax}", "depends on the order")]
    public void Member_ThatVaries_IsRefused(string body, string member) => AssertFinding(body, member, isError: true);

    [Theory]
    [InlineData("{ S.Add(n); return S.Count; } static readonly List<int> S = [];")]
    [InlineData("=> ++S[0]; static readonly int[] S = [0];")]
    [InlineData("=> S.Next(); static Box S { get; } = new();")]
    [InlineData("=> S.Value.N = n; static readonly Lazy<Box> S = new(() => new());")]
    [InlineData("{ var all = S; Fill(all); return 0; } static void Fill(ICollection<int> to) => to.Add(1); static readonly List<int> S = [];")]
    [InlineData("{ foreach (var box in S.Values) box.Items.Clear(); return 0; } static readonly Dictionary<int, Box> S = [];")]
    [InlineData("{ Array.Sort(S); return 0; } static readonly int[] S = [2, 1];")]
    [InlineData("{ new Random(n).Shuffle(S); return S; } static readonly int[] S = [2, 1];")]
    [InlineData("{ S.ForEach(box => box.N++); return 0; } static readonly List<Box> S = [];")]
    [InlineData("=> S.Append(n).ToString(); static readonly StringBuilder S = new();")]
    [InlineData("=> S.Next(); static readonly I S = new A(); interface I { int Next(); } class A : I { int _k; public int Next() => ++_k; }")]
    [InlineData("=> new[] { n }.Where(S.Add); static readonly HashSet<int> S = [];")]
    [InlineData("=> Encoding.UTF8.GetBytes(\"a\", S); static readonly byte[] S = new byte[9];")]
    [InlineData("=> S.MoveNext(); static readonly IEnumerator<int> S = Enumerable.Range(0, 9).GetEnumerator();")]
    public void StaticObject_ThatACallChanges_IsRefused(string body) => AssertFinding(body, "changes the object of the static field", isError: true);

    [Theory]
    [InlineData("{ _all = S; _all.Add(n); return 0; } List<int> _all = []; static readonly List<int> S = [];")]
    [InlineData("{ List<Box> all = [S]; return all[0].Next(); } static readonly Box S = new();")]
    [InlineData("{ foreach (var (_, box) in S) box.N++; return 0; } static readonly Dictionary<int, Box> S = new() { [1] = new() };")]
    [InlineData("{ (S with { N = n }).All[0]++; return 0; } record A(int N, int[] All); static readonly A S = new(0, [0]);")]
    [InlineData("=> S(); static readonly Func<int> S = Make(0); static Func<int> Make(int k) => () => ++k;")]
    [InlineData("{ try { S.ToList()[0].Items.Add(n); } catch { } return 0; } static readonly Box[] S = [new()];")]
    public void StaticObject_ThatACallReachesByAnyWay_FailsTheCall(string body) => Assert.All(entities.Of(body), static type => Assert.Contains(
        $"has changed the static object {type.Class.Name}.S", new MachineUnderTest(type).Call("run", ("key", "k"), ("n", 3)).Outcome.Message));

    [Theory]
    [InlineData("=> Vector<int>.Count;", "TrustedMembers = [\"Vector.Count\"]")]
    [InlineData("=> new DateTime(n, DateTimeKind.Local).ToString(\"o\");", "time zones")]
    [InlineData("=> _all == S; List<int> _all = S; static readonly List<int> S = [];", "compares by reference with the static field")]
    [InlineData("=> Path.Combine(\"a\", \"b\");", "Path.Combine")]
    [InlineData("=> n.ToString(new CultureInfo(\"de-DE\"));", "different cultures")]
    [InlineData("{ try { return 1 / n; } catch (Exception e) { return e.ToString(); } }", "A stack trace")]
    [InlineData("{ unsafe { return (long)&n; } }", "unsafe code")]
    [InlineData("=> new A(); class A { public DateTime At => DateTime.Now; }", "DateTime.Now")]
    [InlineData("=> Regex.IsMatch(\"a\", \"(?=a)\", RegexOptions.None, TimeSpan.FromSeconds(1));", "[GeneratedRegex]")]
    [InlineData("=> S.TryGetValue(n, out var known) ? known : S[n] = n * n; static readonly Dictionary<int, int> S = [];", "a cache")]
    [InlineData("=> S.ComputeHash([1]); static readonly SHA256 S = SHA256.Create();", "HashData")]
    [InlineData("=> string.Format(S, new DateTime(n)); static readonly string S = \"{0:zzz}\";", "time zones")]
    [InlineData("{ foreach (var (a, _) in new[] { (1, 2) }.ToFrozenSet()) n += a; return n; }", "depends on the order")]
    public void Code_ThatMayVary_IsADoubt(string body, string text) => AssertFinding(body, text, isError: false);

    [Theory]
    [InlineData("{ var a = new A(); a.Changed += () => n++; a.Raise(); return n; } class A { public event Action Changed; public void Raise() => Changed(); }", "4")]
    [InlineData("=> new HashSet<A> { new() }.Count; class A { object[] Parts() => [\"a\"]; public override int GetHashCode() => Parts().Select(p => p.GetHashCode()).Aggregate((a, b) => a ^ b); }", "1")]
    [InlineData($"=> Tax[\"de\"] + Tax.Values.Sum() + Tax.OrderBy(t => t.Value).ThenBy(t => t.Key).First().Value; {Tax}", "77")]
    [InlineData("=> S.Contains((\"a\", n)); static readonly IReadOnlySet<(string, int)> S = new[] { (\"a\", 3) }.ToFrozenSet();", "true")]
    [InlineData("=> _all = _all.SetItem(\"a\", n); ImmutableSortedDictionary<string, int> _all = ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal);", "{\"a\":3}")]
    [InlineData("{ var all = S; if (n > 0) { all = new(all); all.Add(n); } return all; } static readonly List<int> S = [1];", "[1,3]")]
    [InlineData("{ var all = S.Where(x => x > 0).ToList(); all.Add(n); return all; } static readonly int[] S = [1];", "[1,3]")]
    [InlineData("{ if (!S.TryGetValue(n, out var all)) { all = []; all.Add(n); } return all; } static readonly Dictionary<int, List<int>> S = [];", "[3]")]
    [InlineData("=> (S with { N = n }).N + (T with { N = n }).N; record A(int N); record struct B<X>(X N); static readonly A S = new(0); static readonly B<int> T = new(0);", "6")]
    [InlineData("=> A.All.Count; A _a = A.One; class A { public static readonly List<A> All = []; public static readonly A One = new(1); readonly int _id; A(int id) { _id = id; All.Add(this); } }", "1")]
    [InlineData("=> typeof(A).GetFields().Select(f => f.GetValue(null)); class A { public static readonly int One = 1; }", "[1]")]
    [InlineData("{ ArrayPool<int>.Shared.Return(Enumerable.Repeat(7, 16).ToArray()); return ArrayPool<int>.Shared.Rent(16)[0]; }", "0")]
    [InlineData("=> CultureInfo.CurrentUICulture.Name + new DateTime(2030, 1, 1).ToString(\"zzz\") + $\"{new DateTime(n):zz}\";", "\"+00:00+00\"")]
    [InlineData("=> Regex.IsMatch(new string('a', 60) + 'b', \"^(a+)+$\", RegexOptions.None, TimeSpan.FromMilliseconds(1));", "false")]
    [InlineData("=> S.Replace(new string('a', 60) + 'b', \"\").Length; static readonly Regex S = new(\"^(a+)+$\");", "61")]
    [InlineData("=> Regex.Replace(\"Ab\", \"(a)\", m => m.Value + n, RegexOptions.IgnoreCase) + Regex.Split(\"a,b\", \",\")[1];", "\"A3bb\"")]
    [InlineData("{ Span<int> s = [n, 1]; s.Sort(); List<int> all = [.. s, .. s[1..]]; return string.Join('-', \"a\", $\"{all[^1],2}\", n switch { 3 => \"c\" }); }", "\"a- 3-c\"")]
    [InlineData("=> Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(\"a\")))[..4] + new { n } + Enum.Parse<DayOfWeek>(\"1\");", "\"CA97{ n = 3 }Monday\"")]
    [InlineData("{ var box = n > 0 ? new Box() : S; return box == S ? -1 : ++box.N; } static readonly Box S = new();", "1")]
    [InlineData("=> DateTime.ParseExact(\"2030-01-31\", \"yyyy-MM-dd\", null).Day + new[] { 1, 5 }.AsQueryable().Count(x => x > n);", "32")]
    [InlineData("=> new[] { S }[0].Text + T.Sum(); static readonly A S = new(); class A { string _t; public string Text => _t ??= \"a\"; } static readonly IEnumerable<int> T = All(); static IEnumerable<int> All() { yield return 1; }", "\"a1\"")]
    [InlineData("{ var all = new float[2, 2]; all[1, 1] = n; var one = new[] { 1f }; one[0] += all[1, 1] + S[0]; return one; } static readonly float[] S = [1];", "[5]")]
    public void OrdinaryCode_HasNoFinding_AndItsResult(string body, string json)
    {
        Assert.All(entities.Of(body), static type => Assert.Empty(type.Code.Findings));
        entities.AssertResult(body, json);
    }

    [Theory]
    [InlineData("=> _all.Min; readonly SortedSet<string> _all = [];", true)]
    [InlineData("=> _all.Min; readonly ImmutableSortedSet<string> _all = [];", true)]
    [InlineData("=> _all.Min; readonly SortedSet<string> _all = new(StringComparer.InvariantCulture);", true)]
    [InlineData("=> new[] { (1, \"a\") }.OrderBy(x => x);", true)]
    [InlineData("=> Top(new[] { \"a\" }); static T Top<T>(T[] all) => all.Max();", true)]
    [InlineData("{ List<string> all = []; all.Sort(); return all; }", true)]
    [InlineData("=> \"a\".StartsWith(\"b\");", true)]
    [InlineData("=> \"a\".Equals(\"b\", n > 0 ? StringComparison.InvariantCultureIgnoreCase : StringComparison.Ordinal);", true)]
    [InlineData("=> 0; public string M(SortedSet<string> all) => all.Min;", true)]
    [InlineData("=> _all.Min; readonly SortedSet<string> _all = new(StringComparer.Ordinal);", false)]
    [InlineData("=> new[] { \"a\" }.OrderBy(x => x.Length).Max(x => x.Length);", false)]
    [InlineData("=> \"a\".StartsWith(\"b\", StringComparison.OrdinalIgnoreCase) || \"a\".Contains(\"b\") || \"a\".EndsWith('b');", false)]
    public void Code_DependsOnTheOrderOfTexts_OnlyIfItComparesByCulture(string body, bool depends) =>
        Assert.All(entities.Of(body), type => Assert.Equal(depends, type.Code.Check.ComparesTexts));

    // An entry with a typing error would refuse nothing. This process lacks the assemblies of ASP.NET Core.
    [Fact]
    public void Lists_NameMembersOfTheRuntime()
    {
        var runtime = Libraries.OfServer.Keys.Where(static name => name.StartsWith("System.", StringComparison.Ordinal)).Select(Assembly.Load);
        var members = runtime.SelectMany(static assembly => assembly.GetExportedTypes())
            .SelectMany(static type => type.GetMembers(ImpliedCalls.All | BindingFlags.DeclaredOnly)).OfType<MethodBase>()
            .Select(DotNetMembers.Spell).Distinct().ToArray();
        var starts = DotNetMembers.Entries.Select(static entry => entry.Start).Where(static start => start[0] == 'S' && start.Contains(':'));

        Assert.All(starts, start => Assert.True(Array.Exists(members, member => member.StartsWith(start, StringComparison.Ordinal))));
    }

    private void AssertFinding(string body, string text, bool isError) => Assert.All(entities.Of(body), type =>
    {
        Assert.Contains(text, string.Join('\n', type.Code.Check.Findings.Where(finding => finding.IsError == isError)));
        Assert.True(type.Code.HasErrors);
        Assert.Equal(isError, type.Code.Check.Findings.Any(static finding => finding.IsError));
    });
}
