#if !NET9_0_OR_GREATER
using System.Security.Cryptography.X509Certificates;

namespace GoQueue.Certificates;

/// <summary>The part of the .NET 9 class of the same name that this project needs on .NET 8.</summary>
internal static class X509CertificateLoader
{
    public static X509Certificate2 LoadCertificate(byte[] data) => new(data);

    public static X509Certificate2 LoadPkcs12(byte[] data, string? password) => new(data, password);

    public static X509Certificate2Collection LoadPkcs12Collection(byte[] data, string? password, X509KeyStorageFlags flags)
    {
        X509Certificate2Collection certificates = [];
        certificates.Import(data, password, flags);
        return certificates;
    }
}
#endif
