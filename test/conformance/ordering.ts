// A process that orders one certificate as an edge does, with its journal, for a test that kills it. Arguments: folder,
// ACME directory, file with the authority's root certificate, port of HTTP-01, host, types of challenge. It prints
// the orders of earlier runs, then the certificate.

import { createPrivateKey } from 'node:crypto'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { pino } from 'pino'
import { createSession } from '../../edge/acme/acme-session.ts'
import { openAcmeTransport } from '../../edge/acme/io/acme-http-client.ts'
import { thumbprint } from '../../edge/acme/jws.ts'
import type { ChallengeType } from '../../edge/acme/order-certificate.ts'
import { openSealedBox, sealBox } from '../../overlay/io/sealed-box.ts'
import { AcmeOrders } from '../../services/certificates/io/acme-order-journal.ts'
import { openEncryptedFiles } from '../../services/io/encrypted-files.ts'

const [folder, directoryUrl, trustFile, httpPort, host, types] = process.argv.slice(2) as [
  string,
  string,
  string,
  string,
  string,
  string,
]
const key = createPrivateKey(await readFile(join(folder, 'identity.pem')))
const publicKey = Buffer.from(key.export({ format: 'jwk' }).x!, 'base64url')
const accountKey = createPrivateKey(await readFile(join(folder, 'account.pem')))
const talk = openAcmeTransport({ authorities: await readFile(trustFile, 'utf8') })
let shown = ''
const web = createServer((_request, response) => response.end(shown)).listen(Number(httpPort), '127.0.0.1')
await once(web, 'listening')
const orders = new AcmeOrders({
  sessions: new Map([
    [
      directoryUrl,
      createSession({ directoryUrl, accountKey, send: talk.request, contact: [], now: Date.now }),
    ],
  ]),
  journal: openEncryptedFiles(
    join(folder, 'orders'),
    {
      seal: (text, about) => sealBox(text, publicKey, about),
      open: (letter, about) => openSealedBox(letter, key, about),
    },
    pino({ level: 'silent' }),
  ),
  thumbprint: thumbprint(accountKey),
  prepare: async ({ keyAuthorization, type }) => {
    shown = type === 'http-01' ? keyAuthorization : ''
    return () => {}
  },
  types: types.split(',') as ChallengeType[],
  totalMs: 60_000,
})
console.log(JSON.stringify(await orders.open()))
const { chain } = await orders.obtain(host, undefined, async () => {})
await orders.stored(host)
console.log(chain)
talk.close()
web.close()
