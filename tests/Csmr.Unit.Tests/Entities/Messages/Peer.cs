using Csmr.Entities;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>It counts what it sends and gets. So the states alone show a lost, repeated, early or overtaken message.</summary>
[Entity]
[Creates]
public sealed class Peer
{
    private readonly Dictionary<string, int> _told = [];
    private readonly Dictionary<string, string> _heard = [];
    private int _jobs;
    private int _coins;
    private bool _isClosed;

    /// <summary>Sends the next number. If it is early, its first attempt may fail.</summary>
    public bool Tell(EntityContext context, string to, bool isEarly = false)
    {
        _told[to] = _told.GetValueOrDefault(to) + 1;
        context.Send<Peer>(to, nameof(Hear), context.Key, _told[to], context.Now.AddMilliseconds(isEarly ? 900 : 0));
        return true;
    }

    public void Order(EntityContext context, int count = 1, int chars = 0)
    {
        for (var i = 0; i < count; i++)
        {
            context.Enqueue("work", new { From = context.Key, Number = ++_jobs, Filling = new string('x', chars) });
        }
    }

    public void OrderLater(EntityContext context, int chars) => context.CallLater(nameof(Order), TimeSpan.FromSeconds(1), 1, chars);

    /// <summary>Gives a coin away, by way of an entity that is never stored.</summary>
    public void Pay(EntityContext context, string to)
    {
        _coins--;
        context.Send<Peer>($"{to}-agent", nameof(Pass), to);
    }

    public void Close(bool isClosed) => _isClosed = isClosed;

    public void Refuse() => throw new RefusedException("never", "Never.");

    public void Echo(EntityContext context, string to)
    {
        _coins++;
        context.Send<Peer>(to, nameof(Echo), context.Key);
    }

    public void Call(EntityContext context, string to, string method)
    {
        _coins++;
        context.Send<Peer>(to, method);
    }

    /// <summary>Sends a text back and forth. At its end, it counts as a coin.</summary>
    public void Bounce(EntityContext context, string to, int hops, int chars) => Return(context, to, hops, new string('x', chars));

    /// <summary>Lets another key add a job.</summary>
    public void Forward(EntityContext context, string to, int chars) => context.Send<Peer>(to, nameof(Submit), new string('x', chars));

    /// <summary>Lets another key use millions of steps, several times. With 0, it never ends.</summary>
    public void Burden(EntityContext context, string to, int millions, int count = 1)
    {
        _jobs++;
        for (var i = 0; i < count; i++)
        {
            context.Send<Peer>(to, nameof(Work), millions);
        }
    }

    public void WorkLater(EntityContext context, int millions)
    {
        _jobs++;
        context.CallLater(nameof(Work), TimeSpan.Zero, millions);
    }

    private void Return(EntityContext context, string to, int hops, string text)
    {
        if (hops == 0)
        {
            _coins++;
            return;
        }

        context.Send<Peer>(to, nameof(Return), context.Key, hops - 1, text);
    }

    private void Submit(EntityContext context, string text) => context.Enqueue("work", new { Number = ++_jobs, Text = text });

    // A sort has its price although it never runs. So this takes many steps, and no time.
    private void Work(int millions)
    {
        var items = new int[20_000];
        for (var done = 0; done < millions || millions == 0; done++)
        {
            _ = items.Order();
        }

        _coins++;
    }

    private void Hear(EntityContext context, string from, int number, DateTimeOffset earliest)
    {
        _heard[from] = $"{_heard.GetValueOrDefault(from)} {number}";
        ArgumentOutOfRangeException.ThrowIfLessThan(context.Now, earliest);
    }

    private void Pass(EntityContext context, string to)
    {
        context.Delete();
        context.Send<Peer>(to, nameof(Earn));
    }

    private void Earn() => _coins += _isClosed ? throw new RefusedException("closed", "It is closed.") : 1;
}
