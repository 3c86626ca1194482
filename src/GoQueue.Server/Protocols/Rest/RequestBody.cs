using System.Buffers;
using System.IO.Pipelines;
using System.Text.Unicode;
using GoQueue.Core;
using GoQueue.Metadata.Tenants;
using GoQueue.Server.Configuration;
using GoQueue.Server.Security;
using Microsoft.Net.Http.Headers;

namespace GoQueue.Server.Protocols.Rest;

/// <summary>A whole JSON request body in pooled memory that counts against <see cref="BodyMemory"/> until disposed.</summary>
internal sealed class RequestBody : IDisposable
{
    private const int FirstChunk = 16 << 10;

    private readonly BodyMemory memory;
    private readonly string tenant;
    private byte[] bytes;
    private long reserved;
    private int length;

    private RequestBody(BodyMemory memory, string tenant, byte[] bytes, long reserved)
    {
        this.memory = memory;
        this.tenant = tenant;
        this.bytes = bytes;
        this.reserved = reserved;
    }

    public ReadOnlySpan<byte> Span => bytes.AsSpan(0, length);

    public ReadOnlyMemory<byte> Memory => bytes.AsMemory(0, length);

    /// <summary>Reads a JSON body after checking its media type and Content-Length. Returns null if an error response was sent.</summary>
    public static async ValueTask<RequestBody?> ReadJsonAsync(HttpContext context, HttpOptions limits, BodyMemory memory)
    {
        HttpRequest request = context.Request;
        if (!IsJson(request.ContentType))
        {
            await Problem.WriteAsync(
                context,
                new Error(
                    ErrorCode.MalformedRequest,
                    $"the content type is {(request.ContentType is null ? "missing" : $"'{request.ContentType}'")}, expected application/json (UTF-8)"
                ),
                StatusCodes.Status415UnsupportedMediaType
            );
            return null;
        }

        if (request.Headers.ContentEncoding.Count > 0)
        {
            await Problem.WriteAsync(
                context,
                new Error(
                    ErrorCode.MalformedRequest,
                    $"content encoding '{request.Headers.ContentEncoding}' is not supported; send the body uncompressed"
                ),
                StatusCodes.Status415UnsupportedMediaType
            );
            return null;
        }

        if ((await ReadAsync(context, limits, memory)).TryGet(out RequestBody? body, out Error rejection))
        {
            return body;
        }

        await Problem.WriteAsync(context, rejection);
        return null;
    }

    /// <summary>Reads a body of any media type. Codes: MessageTooLarge, Overloaded, MalformedRequest.</summary>
    /// <param name="tenant">The tenant whose share the body uses, if the caller is not known yet.</param>
    public static async ValueTask<Result<RequestBody>> ReadAsync(
        HttpContext context,
        HttpOptions limits,
        BodyMemory memory,
        string? tenant = null
    )
    {
        HttpRequest request = context.Request;
        long announced = request.ContentLength ?? 0;
        if (announced > limits.MaxBodyBytes)
        {
            return TooLarge(announced, limits);
        }

        int first = announced > 0 ? (int)announced : FirstChunk;
        tenant ??= context.Features.Get<Caller>()?.Tenant ?? TenantName.Default;
        if (!memory.TryReserve(tenant, first, reserved: 0))
        {
            return Full();
        }

        RequestBody body = new(memory, tenant, ArrayPool<byte>.Shared.Rent(first), first);
        Error? rejection;
        try
        {
            rejection = await body.FillAsync(request.BodyReader, limits, context.RequestAborted);
        }
        catch
        {
            body.Dispose();
            throw;
        }

        if (rejection is { } error)
        {
            body.Dispose();
            return error;
        }

        return body;
    }

    public void Dispose()
    {
        if (reserved > 0)
        {
            ArrayPool<byte>.Shared.Return(bytes);
            memory.Release(tenant, reserved);
            bytes = [];
            reserved = 0;
            length = 0;
        }
    }

    private async ValueTask<Error?> FillAsync(PipeReader reader, HttpOptions limits, CancellationToken cancellationToken)
    {
        while (true)
        {
            ReadResult read = await reader.ReadAsync(cancellationToken);
            Error? rejection = Take(read.Buffer, limits);

            // Advance even on error: the server cannot drain the rest of the body while a read is outstanding.
            reader.AdvanceTo(read.Buffer.End);
            if (rejection is not null)
            {
                return rejection;
            }

            if (read.IsCompleted)
            {
                break;
            }
        }

        return Utf8.IsValid(Span) ? null : new Error(ErrorCode.MalformedRequest, "the body is not valid UTF-8");
    }

    private Error? Take(in ReadOnlySequence<byte> arrived, HttpOptions limits)
    {
        long total = length + arrived.Length;
        if (total > limits.MaxBodyBytes)
        {
            return TooLarge(total, limits);
        }

        if (!TryGrow((int)total))
        {
            return Full();
        }

        arrived.CopyTo(bytes.AsSpan(length));
        length = (int)total;
        return null;
    }

    private bool TryGrow(int needed)
    {
        if (needed <= reserved)
        {
            return true;
        }

        long more = Math.Max(needed, 2 * reserved) - reserved;
        if (!memory.TryReserve(tenant, more, reserved))
        {
            return false;
        }

        reserved += more;
        byte[] larger = ArrayPool<byte>.Shared.Rent((int)reserved);
        Span.CopyTo(larger);
        ArrayPool<byte>.Shared.Return(bytes);
        bytes = larger;
        return true;
    }

    private static bool IsJson(string? contentType)
    {
        if (contentType is "application/json" or "application/json; charset=utf-8")
        {
            return true;
        }

        return MediaTypeHeaderValue.TryParse(contentType, out MediaTypeHeaderValue? parsed)
            && (
                parsed.MediaType.Equals("application/json", StringComparison.OrdinalIgnoreCase)
                || parsed.MediaType.Equals("application/merge-patch+json", StringComparison.OrdinalIgnoreCase)
            )
            && (
                !parsed.Charset.HasValue
                || parsed.Charset.Equals("utf-8", StringComparison.OrdinalIgnoreCase)
                || parsed.Charset.Equals("\"utf-8\"", StringComparison.OrdinalIgnoreCase)
            );
    }

    private static Error TooLarge(long bytes, HttpOptions limits) =>
        new(ErrorCode.MessageTooLarge, $"the body has {bytes} bytes or more; the limit is {limits.MaxBodyBytes} (http.max-body-bytes)");

    private static Error Full() =>
        new(
            ErrorCode.Overloaded,
            "the memory for request bodies (http.body-memory), the tenant's share of it, or the node's memory budget is exhausted; "
                + "the request had no effect"
        );
}
