using System.Diagnostics;

namespace GoQueue.PeerLoad;

/// <summary>Keeps so many messages unconfirmed that the broker always has work, and counts what it confirms after a warm-up.</summary>
internal static class Load
{
    /// <summary>The unacknowledged messages per queue worker; the lower bound of the default <c>groups.max-in-flight</c>.</summary>
    public const int MaxInFlight = 1000;

    private const int MessageBytes = 1024;
    private const int MostUnconfirmed = 8192;
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(3);

    public static byte[] NewMessage()
    {
        byte[] message = new byte[MessageBytes];
        new Random(1).NextBytes(message);
        return message;
    }

    public static async Task<long> MeasureAsync(IPeer peer, TimeSpan duration)
    {
        byte[] message = NewMessage();
        long sent = 0;
        long before = 0;
        Stopwatch clock = Stopwatch.StartNew();
        TimeSpan began = TimeSpan.Zero;
        while (true)
        {
            while (sent - peer.Confirmed >= MostUnconfirmed)
            {
                await Task.Yield();
                if (clock.Elapsed > WarmUp + duration + TimeSpan.FromSeconds(30))
                {
                    throw new TimeoutException($"{sent} messages were sent and only {peer.Confirmed} confirmed");
                }
            }

            await peer.SendAsync(message);
            sent++;
            if (sent % 64 != 0)
            {
                continue;
            }

            TimeSpan now = clock.Elapsed;
            if (began == TimeSpan.Zero && now > WarmUp)
            {
                (began, before) = (now, peer.Confirmed);
            }
            else if (began != TimeSpan.Zero && now > began + duration)
            {
                return (long)((peer.Confirmed - before) / (now - began).TotalSeconds);
            }
        }
    }
}
