using Shop.Billing;
using Shop.Messages;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Services.AddGoQueue().AddTopic("payments").AddHandler<OrderPlaced, PaymentHandler>("orders", group: "billing");
await builder.Build().RunAsync();
