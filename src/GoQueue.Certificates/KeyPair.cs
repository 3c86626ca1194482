using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace GoQueue.Certificates;

/// <summary>A certificate with its private key and any chain certificates from the same file.</summary>
public sealed class KeyPair
{
    private KeyPair(X509Certificate2 certificate, X509Certificate2Collection chain)
    {
        Certificate = certificate;
        Chain = chain;
    }

    /// <summary>The certificate with its private key.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>All certificates in the file.</summary>
    public X509Certificate2Collection Chain { get; }

    /// <summary>Loads a certificate and its key from files.</summary>
    /// <param name="certificate">A PEM file with intermediates in any order, or a PFX file.</param>
    /// <param name="key">A PEM key file, or null if the key is in the certificate file.</param>
    /// <param name="password">A file whose first line is the password of the key or the PFX file. Null if there is no password.</param>
    /// <exception cref="CertificateException">A file is invalid, or the certificate and the key do not match.</exception>
    public static KeyPair Read(StoredFile certificate, StoredFile? key = null, StoredFile? password = null)
    {
        string? secret = password?.Text.Split('\n')[0].TrimEnd('\r');
        if (IsPfx(certificate))
        {
            return ReadPfx(certificate, secret, password?.Path);
        }

        X509Certificate2Collection all = CertificatesOf(certificate);
        using AsymmetricAlgorithm own = PrivateKeyText.Read(key ?? certificate, secret, password?.Path);
        return all.Select(one => Join(one, own)).FirstOrDefault(static joined => joined is not null) is { } found
            ? new KeyPair(Usable(found), all)
            : throw new CertificateException(
                $"the key in {(key ?? certificate).Path} does not match the certificate in {certificate.Path} ({all[0].Subject}): specify the key that this certificate was requested with, or request a new one"
            );
    }

    /// <summary>Reads the certificates from a PEM file, or a single certificate from a binary (DER) file.</summary>
    /// <exception cref="CertificateException">The file contains no certificate.</exception>
    internal static X509Certificate2Collection CertificatesOf(StoredFile file)
    {
        X509Certificate2Collection all = [];
        try
        {
            if (IsBinaryCertificate(file))
            {
                all.Add(X509CertificateLoader.LoadCertificate(file.Content));
            }
            else
            {
                all.ImportFromPem(file.Pem);
            }
        }
        catch (CryptographicException damaged)
        {
            throw new CertificateException(
                $"{file.Path} contains a corrupt certificate: copy it again, including the BEGIN and END lines ({damaged.Message})",
                damaged
            );
        }

        return all.Count > 0
            ? all
            : throw new CertificateException(
                $"{file.Path} contains no certificate: specify a PEM file with a section that starts with -----BEGIN CERTIFICATE-----"
            );
    }

    private static KeyPair ReadPfx(StoredFile file, string? secret, string? passwordPath)
    {
        X509Certificate2Collection all;
        try
        {
            all = X509CertificateLoader.LoadPkcs12Collection(
                file.Content,
                secret,
                OperatingSystem.IsLinux() ? X509KeyStorageFlags.EphemeralKeySet : X509KeyStorageFlags.DefaultKeySet
            );
        }
        catch (CryptographicException refused)
        {
            throw new CertificateException(
                passwordPath is null
                    ? $"{file.Path} requires a password: specify a password file"
                    : $"the password in {passwordPath} does not decrypt {file.Path}, or that file is corrupt",
                refused
            );
        }

        return all.FirstOrDefault(static one => one.HasPrivateKey) is { } own
            ? new KeyPair(own, all)
            : throw new CertificateException($"{file.Path} contains no private key: export it again together with its key");
    }

    private static bool IsPfx(StoredFile file) => IsOf(file, X509ContentType.Pfx);

    private static bool IsBinaryCertificate(StoredFile file) => file.Content is [0x30, ..] && IsOf(file, X509ContentType.Cert);

    private static bool IsOf(StoredFile file, X509ContentType type)
    {
        try
        {
            return file.Content.Length > 0 && X509Certificate2.GetCertContentType(file.Content) == type;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    private static X509Certificate2? Join(X509Certificate2 certificate, AsymmetricAlgorithm key)
    {
        try
        {
            return key switch
            {
                RSA rsa => certificate.CopyWithPrivateKey(rsa),
                ECDsa ecdsa => certificate.CopyWithPrivateKey(ecdsa),
                _ => null,
            };
        }
        catch (Exception other) when (other is ArgumentException or CryptographicException)
        {
            return null;
        }
    }

    /// <summary>Reimports the certificate on Windows, which cannot present a certificate whose key exists only in memory.</summary>
    private static X509Certificate2 Usable(X509Certificate2 certificate)
    {
        if (!OperatingSystem.IsWindows())
        {
            return certificate;
        }

        using (certificate)
        {
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pfx), null);
        }
    }
}
