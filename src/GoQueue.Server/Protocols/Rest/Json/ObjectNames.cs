using System.Text.Json;

namespace GoQueue.Server.Protocols.Rest.Json;

/// <summary>
/// Detects duplicate keys in JSON objects during parsing. A few unescaped keys are compared in place. Objects with many or escaped keys use
/// a hash set, so hostile input takes linear time.
/// </summary>
internal sealed class ObjectNames
{
    private const int FewNames = 12;

    private readonly Frame[] frames = new Frame[StrictJson.MaxDepth + 1];
    private readonly List<Range> names = [];
    private int depth;
    private int hashedNames; // in all open objects

    public void Clear()
    {
        Array.Clear(frames, 0, depth);
        depth = 0;
        hashedNames = 0;
        names.Clear();
    }

    public void Enter() => frames[depth++] = new Frame { First = names.Count };

    public void Leave()
    {
        ref Frame frame = ref frames[--depth];
        names.RemoveRange(frame.First, names.Count - frame.First);
        hashedNames -= frame.Many?.Count ?? 0;
        frame.Many = null;
    }

    /// <summary>Adds the reader's current property name.</summary>
    public void Add(ReadOnlySpan<byte> body, ref Utf8JsonReader reader)
    {
        ref Frame frame = ref frames[depth - 1];
        if (frame.Many is null)
        {
            int start = (int)reader.TokenStartIndex + 1;
            Range range = new(start, start + reader.ValueSpan.Length);
            bool fits = !reader.ValueIsEscaped && names.Count - frame.First < FewNames;
            if (fits)
            {
                for (int i = frame.First; i < names.Count; i++)
                {
                    if (body[names[i]].SequenceEqual(reader.ValueSpan))
                    {
                        throw Repeated(ref reader);
                    }
                }

                names.Add(range);
                return;
            }

            frame.Many = new HashSet<string>(StringComparer.Ordinal);
            hashedNames += names.Count - frame.First;
            for (int i = frame.First; i < names.Count; i++)
            {
                frame.Many.Add(System.Text.Encoding.UTF8.GetString(body[names[i]]));
            }
        }

        if (++hashedNames > ListLimits.MaxTotalEntries)
        {
            throw RequestRejectedException.Malformed(
                $"a JSON object in a message exceeds the limit of {ListLimits.MaxTotalEntries} keys; send the value as a string"
            );
        }

        if (!frame.Many.Add(reader.GetString()!))
        {
            throw Repeated(ref reader);
        }
    }

    private static RequestRejectedException Repeated(ref Utf8JsonReader reader) =>
        RequestRejectedException.Malformed(
            $"the key '{StrictJson.Shorten(reader.GetString()!)}' appears twice in one object (byte {reader.TokenStartIndex})"
        );

    private struct Frame
    {
        public int First;
        public HashSet<string>? Many;
    }
}
