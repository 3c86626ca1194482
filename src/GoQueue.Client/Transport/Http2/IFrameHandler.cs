namespace GoQueue.Client.Transport.Http2;

/// <summary>Acts on what a <see cref="FrameReader"/> reads.</summary>
internal interface IFrameHandler
{
    /// <summary>A data frame begins.</summary>
    /// <returns>The destination of the payload, or null to discard it.</returns>
    IResponseBody? BeginData(FrameHeader frame);

    /// <summary>All of a data frame was taken.</summary>
    /// <param name="frame">The frame.</param>
    /// <param name="padding">The number of padding bytes.</param>
    void EndData(FrameHeader frame, int padding);

    /// <summary>Handles a complete frame other than DATA.</summary>
    void Take(FrameHeader frame, ReadOnlySpan<byte> payload);
}
