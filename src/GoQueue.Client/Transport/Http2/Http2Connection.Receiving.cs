using System.Buffers.Binary;

namespace GoQueue.Client.Transport.Http2;

/// <content>The receive loop and frame handling.</content>
internal sealed partial class Http2Connection : IFrameHandler
{
    private readonly FrameReader reader;
    private readonly MemoryStream headers = new(); // the incomplete header block
    private FrameHeader headersOf;
    private bool isInHeaders;
    private int received; // DATA bytes not yet credited to the connection window

    /// <summary>Never throws: whatever ends the connection ends its calls.</summary>
    private async Task ReceiveAsync()
    {
        Exception end = new IOException("the server closed the connection");
        try
        {
            while (true)
            {
                int count = await stream.ReadAsync(reader.GetMemory()).ConfigureAwait(false);
                if (count == 0)
                {
                    break;
                }

                Volatile.Write(ref lastReceived, time.GetTimestamp());
                reader.Advance(count);
                output.Flush();
            }
        }
        catch (Exception problem)
        {
            end = problem;
        }

        End(end);
    }

    IResponseBody? IFrameHandler.BeginData(FrameHeader frame)
    {
        CheckOrder(frame);
        received += frame.Length;
        if (received >= ConnectionWindowBytes / 4)
        {
            output.EnqueueWindowUpdate(0, received);
            received = 0;
        }

        return Find(frame)?.Body;
    }

    void IFrameHandler.EndData(FrameHeader frame, int padding)
    {
        if (frame.Has(FrameFlags.EndOfCall))
        {
            EndCall(frame.Call, null);
        }
        else if (padding > 0)
        {
            Find(frame)?.GiveWindow(padding); // padding counts toward flow control but never reaches the body
        }
    }

    void IFrameHandler.Take(FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        CheckOrder(frame);
        switch (frame.Type)
        {
            case FrameType.Headers:
                TakeHeaders(frame, payload);
                break;
            case FrameType.Continuation:
                TakeHeaderPart(frame, payload);
                break;
            case FrameType.Settings:
                TakeSettings(frame, payload);
                break;
            case FrameType.WindowUpdate:
                Require(payload.Length == 4, Http2Error.FrameSize, frame);
                TakeWindowUpdate(frame, BinaryPrimitives.ReadInt32BigEndian(payload) & int.MaxValue);
                break;
            case FrameType.Ping:
                Require(payload.Length == 8 && frame.Call == 0, Http2Error.FrameSize, frame);
                if (!frame.Has(FrameHeader.Ack))
                {
                    output.Enqueue(Frame(FrameType.Ping, 0, payload, FrameHeader.Ack));
                }

                break;
            case FrameType.Reset:
                Require(payload.Length == 4 && frame.Call != 0, Http2Error.FrameSize, frame);
                TakeReset(frame, BinaryPrimitives.ReadUInt32BigEndian(payload));
                break;
            case FrameType.GoAway:
                Require(payload.Length >= 8 && frame.Call == 0, Http2Error.FrameSize, frame);
                TakeGoAway(BinaryPrimitives.ReadInt32BigEndian(payload) & int.MaxValue, BinaryPrimitives.ReadUInt32BigEndian(payload[4..]));
                break;
            case FrameType.PushPromise:
                throw new Http2Violation(Http2Error.Protocol, "the server sent a push although push is disabled");
        }
    }

    /// <summary>Settings come first, and nothing comes between the parts of one block of headers.</summary>
    private void CheckOrder(FrameHeader frame)
    {
        if (!greeted.Task.IsCompleted && frame.Type != FrameType.Settings)
        {
            throw new Http2Violation(Http2Error.Protocol, $"the first frame is {frame.Type}, not settings");
        }

        if (isInHeaders ? frame.Type != FrameType.Continuation || frame.Call != headersOf.Call : frame.Type == FrameType.Continuation)
        {
            throw new Http2Violation(
                Http2Error.Protocol,
                $"a frame of type {frame.Type} of call {frame.Call} {(isInHeaders ? $"interrupts the headers of call {headersOf.Call}" : "has no headers to continue")}"
            );
        }
    }

    private void TakeHeaders(FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        int padding = 0;
        if (frame.Has(FrameFlags.Padded))
        {
            Require(payload.Length > 0, Http2Error.FrameSize, frame);
            padding = payload[0];
            payload = payload[1..];
        }

        int priority = frame.Has(FrameFlags.Priority) ? 5 : 0;
        Require(payload.Length >= padding + priority, Http2Error.Protocol, frame);
        headersOf = frame;
        isInHeaders = true;
        headers.SetLength(0);
        TakeHeaderPart(frame, payload[priority..^padding]);
    }

    private void TakeHeaderPart(FrameHeader frame, ReadOnlySpan<byte> part)
    {
        if (headers.Length + part.Length > FrameReader.MaxControlBytes)
        {
            throw new Http2Violation(
                Http2Error.EnhanceYourCalm,
                $"a response has more than {FrameReader.MaxControlBytes} bytes of headers"
            );
        }

        headers.Write(part);
        if (!frame.Has(FrameFlags.EndOfHeaders))
        {
            return;
        }

        isInHeaders = false;
        bool isEnd = headersOf.Has(FrameFlags.EndOfCall);
        List<(string Name, string Value)> fields = HeaderBlock.Read(headers.GetBuffer().AsSpan(0, (int)headers.Length));
        Find(headersOf)?.TakeHeaders(fields, isEnd);
        if (isEnd)
        {
            EndCall(headersOf.Call, null);
        }
    }

    private void TakeSettings(FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        Require(payload.Length % 6 == 0 && frame.Call == 0, Http2Error.FrameSize, frame);
        if (frame.Has(FrameHeader.Ack))
        {
            return;
        }

        for (; !payload.IsEmpty; payload = payload[6..])
        {
            Apply(BinaryPrimitives.ReadUInt16BigEndian(payload), BinaryPrimitives.ReadUInt32BigEndian(payload[2..]));
        }

        output.Enqueue(Frame(FrameType.Settings, 0, [], FrameHeader.Ack));
        greeted.TrySetResult();
    }

    private void Apply(int setting, uint value)
    {
        lock (gate)
        {
            switch (setting)
            {
                case 3:
                    maxCalls = value;
                    break;
                case 4 when value <= int.MaxValue:
                    foreach (Http2Call call in calls.Values)
                    {
                        call.SendWindow += value - callSendWindow; // may go below zero
                        call.WindowGrew();
                    }

                    callSendWindow = value;
                    break;
                case 5 when value is >= 16 << 10 and < 1 << 24:
                    maxFrameBytes = (int)value;
                    break;
                case 4 or 5:
                    throw new Http2Violation(Http2Error.Protocol, $"setting {setting} has the invalid value {value}");
            }
        }
    }

    private void TakeWindowUpdate(FrameHeader frame, int more)
    {
        lock (gate)
        {
            Http2Call? call = frame.Call == 0 ? null : calls.GetValueOrDefault(frame.Call);
            if (frame.Call != 0 && call is null)
            {
                return; // the stream has ended
            }

            long window = (call?.SendWindow ?? sendWindow) + more;
            if (more == 0 || window > int.MaxValue)
            {
                throw new Http2Violation(Http2Error.FlowControl, $"invalid flow-control window update of {more} to {window}");
            }

            if (call is not null)
            {
                call.SendWindow = window;
                call.WindowGrew();
                return;
            }

            sendWindow = window;
            foreach (Http2Call waiting in calls.Values)
            {
                waiting.WindowGrew();
            }
        }
    }

    private void TakeReset(FrameHeader frame, uint code) =>
        EndCall(
            frame.Call,
            new HttpProtocolException(code, $"the server reset the call with HTTP/2 error {(Http2Error)code} ({code})", null)
        );

    /// <summary>
    /// Handles GOAWAY: fails the streams that the server has not processed. The others continue, and new calls use another connection.
    /// </summary>
    private void TakeGoAway(int lastSeen, uint code)
    {
        Http2Call[] unseen;
        lock (gate)
        {
            isLeaving = true;
            unseen = [.. calls.Values.Where(call => call.Id > lastSeen)];
        }

        foreach (Http2Call call in unseen)
        {
            EndCall(
                call.Id,
                new HttpProtocolException(code, $"the server is closing the connection with HTTP/2 error {(Http2Error)code} ({code})", null)
            );
        }
    }

    /// <summary>Null when the call is over on this side.</summary>
    private Http2Call? Find(FrameHeader frame)
    {
        lock (gate)
        {
            Require(frame.Call % 2 == 1 && frame.Call <= lastCall, Http2Error.Protocol, frame);
            return calls.GetValueOrDefault(frame.Call);
        }
    }

    private void EndCall(int id, Exception? because)
    {
        Http2Call? call;
        lock (gate)
        {
            calls.Remove(id, out call);
            idleSince = time.GetTimestamp();
        }

        call?.End(because);
    }

    private void End(Exception because)
    {
        if (because is Http2Violation violation)
        {
            misunderstood();
            SendGoAway(violation.Code);
        }

        Close(because);
        reader.End(failure!); // covers a call that was cancelled in the middle of a DATA frame
        greeted.TrySetException(failure!);
        _ = greeted.Task.Exception; // marks the exception as observed
        Http2Call[] left;
        lock (gate)
        {
            left = [.. calls.Values];
            calls.Clear();
        }

        foreach (Http2Call call in left)
        {
            call.End(failure);
        }
    }

    /// <summary>Sends a best-effort GOAWAY to help server-side diagnosis.</summary>
    private void SendGoAway(Http2Error code)
    {
        try
        {
            output.Enqueue(Frame(FrameType.GoAway, 0, [0, 0, 0, 0, .. Number((int)code)]));
            output.Flush();
        }
        catch (Http2Violation)
        {
            // The server is not reading.
        }
    }

    private static void Require(bool isSo, Http2Error code, FrameHeader frame)
    {
        if (!isSo)
        {
            throw new Http2Violation(
                code,
                $"a frame of type {frame.Type} has {frame.Length} bytes, flags {(int)frame.Flags} and call {frame.Call}"
            );
        }
    }
}
