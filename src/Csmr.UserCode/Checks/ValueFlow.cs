using System.Reflection;
using System.Reflection.Emit;

namespace Csmr.UserCode.Checks;

/// <summary>
/// A data-flow analysis: finds which instructions of a method give the values that others take. A value stays the same through variables
/// and casts. A source is the position of an instruction, <c>~n</c> for the method's argument n, or <see cref="Caught"/>.
/// </summary>
internal sealed class ValueFlow
{
    public const int Caught = int.MinValue;

    private readonly List<Instruction> _code;
    private readonly Dictionary<int, int> _positions;
    private readonly ILookup<int, ExceptionHandlingClause> _handlers;
    private readonly HashSet<int> _joins;
    private readonly int _arguments;
    private readonly int _variables;
    private readonly int[][]?[] _taken;

    // A frame has the sources of the arguments, of the local variables, and of the stack.
    private readonly Dictionary<int, List<int[]>> _frames = [];
    private readonly SortedSet<int> _open = [];

    public ValueFlow(MethodBase method, List<Instruction> code)
    {
        var body = method.GetMethodBody();
        _code = code;
        _taken = new int[code.Count][][];
        _positions = Enumerable.Range(0, code.Count).ToDictionary(at => code[at].Offset);
        _handlers = (body?.ExceptionHandlingClauses ?? []).ToLookup(static clause => clause.TryOffset);
        _joins = [.. code.SelectMany(static one => one.Targets)];
        _arguments = method.GetParameters().Length + (method.IsStatic ? 0 : 1);
        _variables = _arguments + (body?.LocalVariables.Count ?? 0);
        if (code.Count > 0)
        {
            Join(0, [.. Enumerable.Range(0, _variables).Select(at => at < _arguments ? [~at] : Array.Empty<int>())]);
        }

        while (_open.Count > 0)
        {
            var start = _open.Min;
            _open.Remove(start);
            RunBlock(_positions[start], [.. _frames[start]]);
        }
    }

    private ILookup<int, (int At, int Position)> Uses => field ??= (
        from at in Enumerable.Range(0, _taken.Length)
        from position in Enumerable.Range(0, _taken[at]?.Length ?? 0)
        from source in _taken[at]![position]
        select (source, at, position)).ToLookup(static use => use.source, static use => (use.at, use.position));

    public int[] ListSources(int at, int position) => _taken.ElementAtOrDefault(at)?.ElementAtOrDefault(position) ?? [];

    public IEnumerable<(int At, int Position)> ListUses(int source) => Uses[source];

    private void RunBlock(int at, List<int[]> frame)
    {
        for (; ; at++)
        {
            var instruction = _code[at];
            foreach (var handler in _handlers[instruction.Offset])
            {
                JoinHandler(handler, frame[.._variables]);
            }

            Run(at, frame);
            Array.ForEach(instruction.Targets, target => Join(target, frame));
            if (instruction.Code.FlowControl is FlowControl.Branch or FlowControl.Return or FlowControl.Throw || at + 1 == _code.Count)
            {
                return;
            }

            if (_joins.Contains(_code[at + 1].Offset))
            {
                Join(_code[at + 1].Offset, frame);
                return;
            }
        }
    }

    private void Run(int at, List<int[]> frame)
    {
        var instruction = _code[at];
        var (takes, gives) = Instructions.CountStack(instruction);
        var height = frame.Count - _variables;
        takes = instruction.Code == OpCodes.Ret ? height : Math.Min(takes, height);
        int[][] taken = [.. frame[^takes..]];
        frame.RemoveRange(frame.Count - takes, takes);
        var variable = instruction.Number + (instruction.Is("ldloc", "stloc") ? _arguments : 0);
        if (instruction.Is("ldloca", "ldarga"))
        {
            // The code that gets the address may store anything.
            frame[variable] = [.. frame[variable].Union([at])];
        }

        if (instruction.Is("ldloc", "ldarg"))
        {
            frame.Add(frame[variable]);
        }
        else if (instruction.Is("stloc", "starg"))
        {
            frame[variable] = taken.FirstOrDefault([]);
        }
        else if (instruction.Is("dup", "castclass", "isinst", "box", "unbox.any"))
        {
            frame.AddRange(Enumerable.Repeat(taken.FirstOrDefault([]), gives));
        }
        else
        {
            _taken[at] = taken;
            frame.AddRange(Enumerable.Repeat<int[]>([at], gives));
        }
    }

    private void JoinHandler(ExceptionHandlingClause handler, List<int[]> variables)
    {
        var catches = handler.Flags is ExceptionHandlingClauseOptions.Clause or ExceptionHandlingClauseOptions.Filter;
        List<int[]> frame = catches ? [.. variables, [Caught]] : variables;
        Join(handler.HandlerOffset, frame);
        if (handler.Flags == ExceptionHandlingClauseOptions.Filter)
        {
            Join(handler.FilterOffset, frame);
        }
    }

    private void Join(int offset, List<int[]> frame)
    {
        if (!_frames.TryGetValue(offset, out var known))
        {
            _frames[offset] = [.. frame];
            _open.Add(offset);
            return;
        }

        for (var i = 0; i < Math.Min(known.Count, frame.Count); i++)
        {
            if (known[i] != frame[i] && frame[i].Except(known[i]).Any())
            {
                known[i] = [.. known[i].Union(frame[i])];
                _open.Add(offset);
            }
        }
    }
}
