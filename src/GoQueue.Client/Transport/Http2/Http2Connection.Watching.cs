namespace GoQueue.Client.Transport.Http2;

/// <content>Keep-alive pings and the idle timeout.</content>
internal sealed partial class Http2Connection
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    private readonly KeepAlive keepAlive;
    private readonly TimeProvider time;
    private readonly ITimer watch;
    private long lastReceived;
    private long idleSince;
    private long pingedAt; // 0 if no ping was sent since data last arrived

    private void Watch()
    {
        bool isIdle;
        lock (gate)
        {
            isIdle = calls.Count == 0;
        }

        long now = time.GetTimestamp();
        long received = Volatile.Read(ref lastReceived);
        if (isIdle)
        {
            if (time.GetElapsedTime(Math.Max(received, Volatile.Read(ref idleSince)), now) >= IdleTimeout)
            {
                Close(new IOException("the connection was idle"));
            }

            pingedAt = 0;
        }
        else if (pingedAt > received)
        {
            if (time.GetElapsedTime(pingedAt, now) >= keepAlive.Timeout)
            {
                Close(new IOException($"the server did not respond to a ping within {keepAlive.Timeout.TotalSeconds} s"));
            }
        }
        else if (time.GetElapsedTime(received, now) >= keepAlive.Delay)
        {
            pingedAt = now;
            output.Enqueue(Frame(FrameType.Ping, 0, new byte[8]));
            output.Flush();
        }
    }
}
