namespace Csmr.Machines.Maps;

/// <content>Loading of sorted rows.</content>
public sealed partial class RowPages
{
    /// <summary>Fills page after page. It searches no place and makes no object for a key.</summary>
    public sealed class Loader
    {
        private readonly RowPages _rows = new();
        private readonly RowPage _page = new(new object());

        /// <summary>Adds a row whose key is larger than all before.</summary>
        public void Append(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value)
        {
            _rows.Bytes += MapRow.Measure(key.Length, value.Length);
            if (value.Length > PackedValueBytesMax)
            {
                _rows._large.Set(key.ToArray(), value.ToArray());
                value = [];
            }

            if (_page.Length + RowPage.MeasureRow(key, version, value) > PageBytesMax)
            {
                EndPage();
            }

            _page.Append(key, version, value);
        }

        public RowPages Finish()
        {
            EndPage();
            return _rows;
        }

        private void EndPage()
        {
            if (_page.Length > 0)
            {
                _rows._pages.Set(_page.Read(0, out _).Key.ToArray(), _page.CopyFor(_rows._owner ??= new object()));
                _page.Clear();
            }
        }
    }
}
