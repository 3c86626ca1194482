using System.Buffers;
using GoQueue.Broker;
using GoQueue.Sqs.Messages;
using GoQueue.Sqs.Sns;
using GoQueue.Sqs.Wire;

namespace GoQueue.Sqs.Serving;

/// <summary>Translates SQS and SNS requests into broker operations. Any node serves any request. Thread-safe.</summary>
/// <param name="region">The region in ARNs.</param>
/// <param name="account">The account in ARNs and queue URLs.</param>
public sealed class SqsListener(string region, string account, TimeProvider time)
{
    private uint turn;
    private long sequence;

    internal string Region => region;

    internal string Account => account;

    internal TimeProvider Time => time;

    /// <summary>Returns the media type of the responses to a request.</summary>
    public static string ContentTypeOf(bool isJson) => isJson ? "application/x-amz-json-1.0" : "text/xml";

    public static void WriteError(IBufferWriter<byte> to, bool isJson, SqsErrorCode code, string message, string requestId)
    {
        if (isJson)
        {
            JsonResponseWriter.WriteError(to, code, message);
        }
        else
        {
            XmlResponseWriter.WriteError(to, code, message, requestId);
        }
    }

    /// <summary>Runs a request and writes the body of its response.</summary>
    /// <exception cref="SqsException">The request has failed. The output must be discarded.</exception>
    public async Task HandleAsync(BrokerApi broker, SqsRequest request, ISqsCaller caller, IBufferWriter<byte> to, string requestId)
    {
        SqsOperation operation = request.Operation;
        using ResponseWriter response = request.IsJson
            ? new JsonResponseWriter(to)
            : new XmlResponseWriter(to, operation.Service, operation.Name, operation.HasResult);
        try
        {
            await operation.Handle(new SqsCall(this, broker, request, caller, response));
        }
        catch (SqsException failure) when (operation.IsSns)
        {
            throw SnsErrors.From(failure);
        }

        response.Complete(requestId);
    }

    /// <summary>Returns a number that follows the clock, and that is greater than all earlier ones of this listener.</summary>
    internal long NextSequence()
    {
        while (true)
        {
            long last = Volatile.Read(ref sequence);
            long next = Math.Max(last + 1, time.GetUtcNow().UtcTicks);
            if (Interlocked.CompareExchange(ref sequence, next, last) == last)
            {
                return next;
            }
        }
    }

    /// <summary>Returns the next round-robin turn.</summary>
    internal uint NextTurn() => Interlocked.Increment(ref turn);
}
