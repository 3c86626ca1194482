using System.Text;

namespace GoQueue.Sqs.Wire;

/// <summary>
/// Writes a response in either protocol. JSON names a list or map once, whereas XML repeats the name of its items, so both are given.
/// </summary>
internal abstract class ResponseWriter : IDisposable
{
    /// <summary>Writes nothing for null.</summary>
    public void Write(string name, string? text)
    {
        if (text is not null)
        {
            Write(name, Encoding.UTF8.GetBytes(text));
        }
    }

    /// <summary>Writes nothing for an empty list.</summary>
    public void WriteList(string name, string itemName, IReadOnlyList<string> items)
    {
        if (items.Count == 0)
        {
            return;
        }

        BeginList(name, itemName);
        foreach (string item in items)
        {
            WriteItem(item);
        }

        EndList();
    }

    /// <summary>Writes nothing for an empty map.</summary>
    public void WriteMap(string name, string itemName, string keyName, IReadOnlyCollection<KeyValuePair<string, string>> entries)
    {
        if (entries.Count == 0)
        {
            return;
        }

        BeginMap(name, itemName);
        foreach ((string key, string value) in entries)
        {
            WriteEntry(keyName, key, value);
        }

        EndMap();
    }

    public abstract void Write(string name, ReadOnlySpan<byte> utf8);

    public abstract void WriteNumber(string name, long number);

    public abstract void WriteBoolean(string name, bool value);

    public abstract void BeginList(string name, string itemName);

    public abstract void WriteItem(string text);

    public abstract void BeginItem();

    public abstract void EndItem();

    public abstract void EndList();

    public abstract void BeginMap(string name, string itemName);

    /// <summary>Begins a map entry whose value is a structure.</summary>
    public abstract void BeginEntry(string key);

    public abstract void EndEntry();

    public abstract void EndMap();

    /// <summary>Ends the response.</summary>
    public abstract void Complete(string requestId);

    public virtual void Dispose() { }

    protected abstract void WriteEntry(string keyName, string key, string value);
}
