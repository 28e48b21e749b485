// Recognises the TLS errors of a certificate that no trusted authority has issued.

export function isUntrustedCertificate({ code = '' }: NodeJS.ErrnoException): boolean {
  return /SELF_SIGNED_CERT|^UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)/.test(code)
}
