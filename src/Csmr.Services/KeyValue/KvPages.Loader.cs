using System.Text;

namespace Csmr.Services.KeyValue;

/// <content>Loading of sorted entries.</content>
internal sealed partial class KvPages
{
    /// <summary>Fills an empty store page after page. It searches no place and makes no object for a key.</summary>
    /// <param name="store">The store. It has all entries after <see cref="EndPage"/>.</param>
    public sealed class Loader(KvPages store)
    {
        private readonly KvPage _page = new(new object());

        /// <summary>Adds an entry whose key is larger than all before.</summary>
        public void Append(ReadOnlySpan<byte> utf8Key, long version, ReadOnlySpan<byte> value)
        {
            if (value.Length > PackedValueBytesMax)
            {
                store._large.Set(Encoding.UTF8.GetString(utf8Key), value.ToArray());
                value = [];
            }

            if (_page.Length + KvPage.MeasureEntry(utf8Key, version, value) > PageBytesMax)
            {
                EndPage();
            }

            _page.Append(utf8Key, version, value);
            store.Count++;
        }

        /// <summary>Gives the entries that were added last to the store.</summary>
        public void EndPage()
        {
            if (_page.Length > 0)
            {
                store._pages.Set(_page.Read(0, out _).Key, _page.CopyFor(store._owner ??= new object()));
                _page.Clear();
            }
        }
    }
}
