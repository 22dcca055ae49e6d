namespace Csmr.Cli.Rows;

/// <summary>
/// Settles the one decimal mark of a file. Most numbers show it, as <c>1,5</c> or <c>1.234,56</c> do, and they must agree. A number such as
/// <c>1.250</c> does not, and gets the mark of the others. The first pass over the file notes both kinds, and then calls
/// <see cref="Settle"/>.
/// </summary>
/// <param name="given">The mark of the option; null without it.</param>
/// <param name="suggestsPoint">Whether the form of the file speaks for points, as commas between its cells do.</param>
internal sealed class DecimalMark(char? given, bool suggestsPoint)
{
    private const string Cure = "Say --decimal point or --decimal comma";

    private readonly OrderedDictionary<(char Sign, bool IsInteger), CellPlace> _doubts = [];
    private CellPlace? _witness;
    private char? _shown;

    /// <summary>Null until it is settled.</summary>
    public char? Value { get; private set; } = given;

    /// <summary>Notes a number that has only one reading.</summary>
    /// <exception cref="RowFileException">Another one has shown the other mark.</exception>
    public void NoteShown(char mark, CellPlace place)
    {
        if (_witness is { } other && _shown != mark)
        {
            throw place.Ask($"has another decimal mark than {other.Subject} in line {other.Line}. {Cure}");
        }

        _witness ??= place;
        _shown = mark;
    }

    /// <summary>Notes a number whose sign stands before three digits.</summary>
    public void NoteDoubt(char sign, bool isInteger, CellPlace place) => _doubts.TryAdd((sign, isInteger), place);

    /// <summary>Decides, after the last row.</summary>
    /// <exception cref="RowFileException">A number could mean two things.</exception>
    public void Settle()
    {
        foreach (var ((sign, isInteger), place) in _doubts)
        {
            var isClear = _shown switch
            {
                null => suggestsPoint && sign == '.' && !isInteger,
                ',' when suggestsPoint => false,

                // Hardly any program writes the integer 12 as 12.000.
                _ => !isInteger || sign != _shown,
            };
            if (!isClear)
            {
                var number = place.Value.Text.Trim();
                var grouped = number.Replace($"{sign}", "", StringComparison.Ordinal);
                throw place.Ask($"could be {grouped} or {number.Replace(',', '.')}. {Cure}");
            }
        }

        Value ??= _shown ?? '.';
    }
}
