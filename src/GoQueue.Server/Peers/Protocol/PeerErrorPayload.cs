using System.Buffers.Binary;
using System.Text;
using GoQueue.Core;

namespace GoQueue.Server.Peers.Protocol;

/// <summary>Encodes the payload of an error frame: the code (big-endian int32) and a UTF-8 message.</summary>
internal static class PeerErrorPayload
{
    /// <summary>Longer messages are truncated; they are only for display.</summary>
    private const int MaxDetailBytes = 4096;

    public static SharedBuffer Write(Error error)
    {
        byte[] detail = Encoding.UTF8.GetBytes(error.Detail ?? string.Empty);
        int length = Math.Min(detail.Length, MaxDetailBytes);
        SharedBuffer payload = SharedBuffer.Rent(4 + length);
        BinaryPrimitives.WriteInt32BigEndian(payload.Span, (int)error.Code);
        detail.AsSpan(0, length).CopyTo(payload.Span[4..]);
        return payload;
    }

    /// <summary>
    /// Decodes an error. An unknown code from a newer version becomes Internal, which promises nothing about the outcome.
    /// </summary>
    public static Error Read(ReadOnlySpan<byte> payload)
    {
        if (payload.Length < 4)
        {
            return new Error(ErrorCode.Internal, "the peer rejected the request without an error code");
        }

        ErrorCode code = (ErrorCode)BinaryPrimitives.ReadInt32BigEndian(payload);
        string detail = Encoding.UTF8.GetString(payload[4..]);
        return code != ErrorCode.None && Enum.IsDefined(code)
            ? new Error(code, detail)
            : new Error(ErrorCode.Internal, $"the peer returned the unknown error code {(int)code}: {detail}");
    }
}
