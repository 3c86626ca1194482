using System.Security.Cryptography;

namespace GoQueue.Certificates;

/// <summary>Reads private keys in PEM format.</summary>
internal static class PrivateKeyText
{
    private const string Encrypted = "-----BEGIN ENCRYPTED PRIVATE KEY-----";

    /// <exception cref="CertificateException">The file contains no key, or the key cannot be decrypted or parsed.</exception>
    public static AsymmetricAlgorithm Read(StoredFile file, string? password, string? passwordPath)
    {
        string text = file.Pem;
        if (!text.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
        {
            throw new CertificateException(
                $"{file.Path} contains no private key: specify the PEM file with a section that starts with -----BEGIN PRIVATE KEY-----"
            );
        }

        if (text.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal))
        {
            throw new CertificateException(
                $"the key in {file.Path} uses an unsupported legacy encryption format: convert it with 'openssl pkcs8 -topk8 -in {file.Path} -out NEW-FILE'"
            );
        }

        bool isEncrypted = text.Contains(Encrypted, StringComparison.Ordinal);
        if (isEncrypted && password is null)
        {
            throw new CertificateException($"the key in {file.Path} is encrypted: specify a password file");
        }

        return Import(RSA.Create(), text, isEncrypted, password)
            ?? Import(ECDsa.Create(), text, isEncrypted, password)
            ?? throw new CertificateException(
                isEncrypted
                    ? $"the password in {passwordPath} does not decrypt the key in {file.Path}"
                    : $"the key in {file.Path} is corrupt or is neither RSA nor ECDSA: copy it again, or request a certificate with an RSA or ECDSA key"
            );
    }

    private static AsymmetricAlgorithm? Import(AsymmetricAlgorithm into, string text, bool isEncrypted, string? password)
    {
        try
        {
            if (isEncrypted)
            {
                into.ImportFromEncryptedPem(text, password);
            }
            else
            {
                into.ImportFromPem(text);
            }

            return into;
        }
        catch (Exception other) when (other is CryptographicException or ArgumentException)
        {
            into.Dispose();
            return null;
        }
    }
}
