using Shop.Billing;
using Shop.Messages;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddGoQueue().AddTopic("shop-payments").AddHandler<OrderPlaced, PaymentHandler>("shop-orders", group: "shop-billing");
await builder.Build().RunAsync();
