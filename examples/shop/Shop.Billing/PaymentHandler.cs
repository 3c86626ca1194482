using GoQueue.Hosting;
using Shop.Messages;

namespace Shop.Billing;

internal sealed class PaymentHandler(IMessagePublisher publisher, IConfiguration configuration, ILogger<PaymentHandler> logger)
    : IMessageHandler<OrderPlaced>
{
    public async Task HandleAsync(OrderPlaced message, MessageContext context, CancellationToken cancellationToken)
    {
        await ChargeAsync(message, cancellationToken);

        // If the order is redelivered, the message id lets the broker drop the second event.
        PublishOptions options = new() { Key = message.Customer, MessageId = $"paid-{message.OrderId}" };
        await publisher.PublishAsync("shop-payments", new OrderPaid(message.OrderId, message.Customer), options, cancellationToken);
    }

    /// <summary>Simulates a payment provider. A real call would pass the order id as its idempotency key.</summary>
    private async Task ChargeAsync(OrderPlaced order, CancellationToken cancellationToken)
    {
        logger.LogInformation("Charging {Customer} {Amount}", order.Customer, order.Amount);
        await Task.Delay(configuration.GetValue<int>("PaymentMillis"), cancellationToken);
        if (order.Amount > configuration.GetValue<decimal>("CardLimit"))
        {
            throw new InvalidOperationException("The card limit is exceeded");
        }
    }
}
