using GoQueue.Broker.Operations;
using GoQueue.Core;
using GoQueue.Server.Protocols.Rest;
using GoQueue.Server.Runtime;

namespace GoQueue.Server.Api.Publishing.Rest;

/// <summary><c>POST /v1/producers</c>: an identity by which repeated publishes are recognised (<see cref="PublishQuery"/>).</summary>
internal sealed class ProducerEndpoint(BrokerPorts broker)
{
    public async Task HandleAsync(HttpContext context)
    {
        if (!(await broker.InitProducerAsync(context.RequestAborted)).TryGet(out ProducerIdentity producer, out Error error))
        {
            await Problem.WriteAsync(context, error);
            return;
        }

        await JsonReply.SendAsync(context, StatusCodes.Status200OK, producer.Id.Value, static (json, in id) =>
        {
            json.WriteStartObject();
            json.WriteNumber("producer"u8, id);
            json.WriteEndObject();
        });
    }
}
