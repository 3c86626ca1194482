using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using GoQueue.Cli.Texts;

namespace GoQueue.Cli.Produce;

/// <summary>Where the messages of <c>produce</c> come from. Each message is valid until the next is asked for.</summary>
internal abstract class MessageSource
{
    /// <summary>The number of messages, or null if it is not known in advance.</summary>
    public virtual long? Total => null;

    /// <summary>Whether all of it can be read a second time, and so be checked before anything is sent.</summary>
    public virtual bool IsRepeatable => false;

    public abstract IAsyncEnumerable<OutgoingMessage> ReadAsync(CancellationToken cancel);

    /// <summary>The given texts, each <paramref name="count"/> times.</summary>
    public static MessageSource Of(IReadOnlyList<string> texts, long count, KeySplitter keys) =>
        new Texts([.. texts.Select(Encoding.UTF8.GetBytes)], count, keys);

    /// <summary><c>message 1</c>, <c>message 2</c>, ...</summary>
    public static MessageSource Generated(long count, KeySplitter keys) => new Numbers(count, keys);

    /// <summary>One message per file.</summary>
    public static MessageSource WholeFiles(InputFiles files, KeySplitter keys) => new Files(files, keys);

    /// <summary>One message per line.</summary>
    public static MessageSource Lines(InputFiles files, KeySplitter keys) => new LinesOfFiles(files, keys);

    private sealed class Texts(byte[][] texts, long count, KeySplitter keys) : MessageSource
    {
        public override long? Total => texts.Length * count;

        public override async IAsyncEnumerable<OutgoingMessage> ReadAsync([EnumeratorCancellation] CancellationToken cancel)
        {
            await Task.CompletedTask;
            for (long i = 0; i < count; i++)
            {
                for (int j = 0; j < texts.Length; j++)
                {
                    yield return keys.Split(texts[j], $"message {j + 1}");
                }
            }
        }
    }

    private sealed class Numbers(long count, KeySplitter keys) : MessageSource
    {
        public override long? Total => count;

        public override async IAsyncEnumerable<OutgoingMessage> ReadAsync([EnumeratorCancellation] CancellationToken cancel)
        {
            await Task.CompletedTask;
            for (long i = 1; i <= count; i++)
            {
                string text = string.Create(CultureInfo.InvariantCulture, $"message {i}");
                yield return keys.Split(Encoding.UTF8.GetBytes(text), text);
            }
        }
    }

    private sealed class Files(InputFiles files, KeySplitter keys) : MessageSource
    {
        public override long? Total => files.Paths.Count;

        public override async IAsyncEnumerable<OutgoingMessage> ReadAsync([EnumeratorCancellation] CancellationToken cancel)
        {
            foreach (string path in files.Paths)
            {
                yield return keys.Split(await files.ReadWholeAsync(path, cancel), InputFiles.NameOf(path));
            }
        }
    }

    private sealed class LinesOfFiles(InputFiles files, KeySplitter keys) : MessageSource
    {
        public override bool IsRepeatable => files.AreRepeatable;

        public override async IAsyncEnumerable<OutgoingMessage> ReadAsync([EnumeratorCancellation] CancellationToken cancel)
        {
            await foreach (InputLine line in files.ReadLinesAsync(cancel))
            {
                if (!keys.LeavesOut(line.Bytes.Span))
                {
                    yield return keys.Split(line.Bytes, line);
                }
            }
        }
    }
}
