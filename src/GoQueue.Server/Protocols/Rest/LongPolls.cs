using GoQueue.Server.Configuration;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>Limits concurrent long polls. Requests beyond the limit respond without waiting, which is always valid.</summary>
internal sealed class LongPolls(ServerOptions options)
{
    private int waiting;

    public int Waiting => Volatile.Read(ref waiting);

    public bool TryEnter()
    {
        if (Interlocked.Increment(ref waiting) <= options.Http.MaxLongPolls)
        {
            return true;
        }

        Interlocked.Decrement(ref waiting);
        return false;
    }

    public void Leave() => Interlocked.Decrement(ref waiting);
}
