using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Entities;

/// <summary>G8, for each kind of code that does not end or does not fit.</summary>
public sealed class CallLimitTests(WrittenEntities<CallLimitTests> entities) : IClassFixture<WrittenEntities<CallLimitTests>>
{
    private const string Long = "entity.too-long";
    private const string Deep = "entity.too-deep";
    private const string Large = "entity.too-much-memory";

    [Theory]
    [InlineData("{ while (n > 0) _n++; return 0; }", Long)]
    [InlineData("{ again: goto again; }", Long)]
    [InlineData("{ while (true) { try { while (n > 0) { } } catch { } } }", Long)]
    [InlineData("{ try { while (n > 0) { } } catch (Exception e) when (e != null) { } finally { _n++; } return 0; }", Long)]
    [InlineData("{ while (true) { try { int.Parse(\"x\"); } catch (FormatException) { } } }", Long)]
    [InlineData("{ try { new List<int> { 1, 2 }.Sort((a, b) => { while (true) { } }); } catch (InvalidOperationException) { } return 0; }", Long)]
    [InlineData("=> All(); IEnumerable<int> All() { while (true) yield return 1; }", Long)]
    [InlineData("=> Enumerable.InfiniteSequence(0, 0).Contains(n);", Long)]
    [InlineData("=> Enumerable.Range(0, int.MaxValue).ToList();", Long)]
    [InlineData("{ var all = new List<string>(new string[1000]); while (true) all.Sort(StringComparer.Ordinal); }", Long)]
    [InlineData("{ List<int> all = []; while (true) if (!all.Contains(++n)) all.Add(n); }", Long)]
    [InlineData("{ List<int> all = []; while (true) all.Insert(0, n); }", Long)]
    [InlineData("=> Fib(90); static long Fib(int n) => n < 2 ? n : Fib(n - 1) + Fib(n - 2);", Long)]
    [InlineData("{ var text = \"\"; while (true) text += n; }", Long)]
    [InlineData("{ BigInteger x = n; while (true) x *= x; }", Long)]
    [InlineData("=> Sum(-1); long Sum(long n) => n == 0 ? 0 : n + Sum(n - 1);", Deep)]
    [InlineData("=> JsonSerializer.Serialize(new A()); class A { public string Text => JsonSerializer.Serialize(this); }", Deep)]
    [InlineData("=> new Lazy<object>(() => Run(n)).Value;", Deep)]
    [InlineData("=> Name; string Name => Name;", Deep)]
    [InlineData("=> new A(); class A { readonly A _next = new(); }", Deep)]
    [InlineData("{ try { using var a = new A(); return Run(n); } catch { throw; } } class A : IDisposable { public void Dispose() { } }", Deep)]
    [InlineData("=> new[] { n }.Select(Run).First();", Deep)]
    [InlineData("{ Span<byte> all = stackalloc byte[n << 28]; return all[0]; }", Deep)]
    [InlineData("=> _n = new List<long>(int.MaxValue).Capacity;", Large)]
    [InlineData("{ try { return new long[int.MaxValue - n]; } catch (OutOfMemoryException) { return 0; } }", Large)]
    [InlineData("=> new int[n << 20, n << 20].Length;", Large)]
    [InlineData("=> new string('x', int.MaxValue);", Large)]
    [InlineData("=> \"x\".PadLeft(int.MaxValue);", Large)]
    [InlineData("=> new StringBuilder().Append('x', int.MaxValue).Length;", Large)]
    [InlineData("=> new Dictionary<int, int>().EnsureCapacity(int.MaxValue);", Large)]
    [InlineData("{ int[] all = []; Array.Resize(ref all, int.MaxValue); return 0; }", Large)]
    [InlineData("=> BigInteger.Pow(n, int.MaxValue).Sign;", Large)]
    [InlineData("{ var text = \"x\"; while (true) text += text; }", Large)]
    [InlineData("{ HashSet<int> all = []; while (true) all.Add(n++); }", Large)]
    [InlineData("{ List<int> all = [1]; while (true) all.AddRange(all); }", Large)]
    [InlineData("=> Enumerable.Repeat(new string('x', ++_n * 100_000), 1000);", "entity.too-large")]
    public void Call_BeyondALimit_FailsWithItsName_AndChangesNothing(string body, string code) => Assert.All(entities.Of(body), type =>
    {
        var machine = new MachineUnderTest(type);
        var before = machine.Snapshot();
        var outcome = machine.Call("run", ("key", "k"), ("n", 3)).Outcome;

        Assert.Equal(code, outcome.Code);
        Assert.Contains($"{type.Class.Name}.Run ", outcome.Message);
        Assert.Equal(before, machine.Snapshot());
    });

    [Theory]
    [InlineData("{ while (_n < 19_000_000) _n++; return _n; }", "19000000")]
    [InlineData("=> ++_n + Sum(90_000); long Sum(long n) => n == 0 ? 0 : n + Sum(n - 1);", "4050045001")]
    [InlineData("{ Span<byte> all = stackalloc byte[n << 22]; return all.Length; }", "12582912")]
    [InlineData("=> Enumerable.Range(0, int.MaxValue).First(x => x > n);", "4")]
    [InlineData("{ for (; _n < 1100; _n++) { try { Dive(100); } catch (ArgumentException) { } } return _n; } int Dive(int n) => n == 0 ? throw new ArgumentException() : Dive(n - 1);", "1100")]
    [InlineData("{ try { try { _n = 1 / (n - 3); } catch (IOException) { _n = 9; } finally { try { _n++; } finally { _n *= 2; } } } catch (Exception e) when (e is IOException) { } catch (ArithmeticException) { _n += 10; } return _n; }", "12")]
    [InlineData("=> Try<FormatException>(); string Try<T>() where T : Exception { try { throw new FormatException(\"a\"); } catch (T e) { return e.Message; } }", "\"a\"")]
    [InlineData("{ try { Debug.Assert(n == 3, $\"{n}\"); _n++; Debug.Assert(n == 0); } catch (InvalidOperationException) { _n++; } return _n; }", "2")]
    [InlineData("=> A.One(); static class A { static A() { for (var i = 0; i < 30_000_000; i++) { } } public static int One() => 1; }", "1")]
    public void Call_WithinTheLimits_HasItsResult(string body, string json) => entities.AssertResult(body, json);
}
