import assert from 'node:assert/strict'
import { test } from 'node:test'
import 'reflect-metadata'
import * as x509 from '@peculiar/x509'
import { algorithm, createKeys, derInteger, parseCertificate } from './x509.ts'

test('a serial number is encoded as in the example of RFC 9773 §4.1', () => {
  const rows: [hex: string, octets: string][] = [
    ['87654321', 'AIdlQyE'],
    ['7f01', 'fwE'],
    ['0f', 'Dw'],
    ['f', 'Dw'],
  ]
  for (const [hex, octets] of rows) assert.equal(derInteger(hex).toString('base64url'), octets)
})

test('a certificate has its dates, its DNS names, and the identifier of the example in RFC 9773', async () => {
  const [notBefore, notAfter] = [Date.UTC(2030, 0, 1), Date.UTC(2051, 0, 1)]
  const names = new x509.SubjectAlternativeNameExtension([
    { type: 'dns', value: '*.Example.org' },
    { type: 'url', value: 'https://example.org/, DNS:other.org, ' },
    { type: 'dns', value: 'example.org' },
  ])
  const create = async (...extensions: x509.Extension[]): Promise<string> => {
    const certificate = await x509.X509CertificateGenerator.createSelfSigned({
      serialNumber: '87654321',
      name: 'CN=example.org',
      keys: await createKeys(),
      signingAlgorithm: algorithm,
      notBefore: new Date(notBefore),
      notAfter: new Date(notAfter),
      extensions: [names, ...extensions],
    })
    return `${certificate.toString('pem')}\n`
  }
  const keyId = '801469885b6b87464041e1b37b847ba0ae2cde01c8d4'
  const issuer = `a17a8278${'61'.repeat(120)}820101`
  const authority = (hex: string) => new x509.Extension('2.5.29.35', false, Buffer.from(hex, 'hex'))
  const without = await create()
  // The second form also names the issuer, and so needs lengths of two octets.
  for (const value of [`3016${keyId}`, `308195${keyId}${issuer}`])
    assert.deepEqual(parseCertificate((await create(authority(value))) + without), {
      notBefore,
      notAfter,
      certId: 'aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE',
      names: ['*.example.org', 'example.org'],
    })
  for (const chain of [without, await create(authority(`307f${issuer}`))])
    assert.equal(parseCertificate(chain).certId, undefined)
  assert.throws(() => parseCertificate(without.slice(0, 200)), { code: 'certificate/refused' })
})
