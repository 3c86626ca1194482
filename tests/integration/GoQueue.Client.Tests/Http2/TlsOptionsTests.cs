using System.Net.Security;
using System.Reflection;
using System.Security.Cryptography.X509Certificates;
using GoQueue.Client.Transport.Http2;

namespace GoQueue.Client.Tests.Http2;

/// <summary>Whatever a user sets for TLS counts.</summary>
public sealed class TlsOptionsTests
{
    [Fact]
    public void Every_option_is_carried_over()
    {
        SslClientAuthenticationOptions given = new();
        string[] ours = [nameof(given.TargetHost), nameof(given.ApplicationProtocols)];
        PropertyInfo[] options =
        [
            .. typeof(SslClientAuthenticationOptions).GetProperties().Where(option => option.CanWrite && !ours.Contains(option.Name)),
        ];
        foreach (PropertyInfo option in options)
        {
            option.SetValue(given, Other(option, given));
        }

        SslClientAuthenticationOptions own = TlsOptions.ForHttp2(given, "host");
        Assert.All(options, option => Assert.Equal(option.GetValue(given), option.GetValue(own)));
        Assert.Equal("host", own.TargetHost);
        Assert.Equal([SslApplicationProtocol.Http2], own.ApplicationProtocols);
    }

    /// <summary>A value that is not the usual one.</summary>
    private static object? Other(PropertyInfo option, SslClientAuthenticationOptions options) =>
        option.Name switch
        {
            nameof(options.CertificateRevocationCheckMode) => X509RevocationMode.Online,
            nameof(options.EnabledSslProtocols) => Enum.GetValues(option.PropertyType).Cast<object>().Last(),
            nameof(options.ClientCertificates) => new X509CertificateCollection(),
            nameof(options.CertificateChainPolicy) => new X509ChainPolicy(),
            nameof(options.LocalCertificateSelectionCallback) => new LocalCertificateSelectionCallback((_, _, _, _, _) => null!),
            nameof(options.RemoteCertificateValidationCallback) => new RemoteCertificateValidationCallback(
                (_, certificate, _, _) => certificate is not null
            ),
            _ when option.PropertyType == typeof(bool) => !(bool)option.GetValue(options)!,
            _ => option.GetValue(options), // needs a certificate, or has one value that works
        };
}
