// A resolver and a mail server for containers to reach. Both exist only in the namespaces of this process.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { TLSSocket } from 'node:tls'
import { isNetworkPrivate } from '../private-network.ts'

/** The mail server listens at all of these. The guard takes the first one for a public address. */
export const mailAddresses = { public: '11.0.0.25', allowed: '10.55.0.25', closed: '10.56.0.25' } as const
export const mailHost = 'mail.example.org'

/** Writes the certificate of the server to `mail.pem`. The result gets each mail that arrives over TLS. */
export async function openOutsideServers(
  folder: string,
  stack: AsyncDisposableStack,
  resolverAddress = '127.0.0.253',
): Promise<string[]> {
  assert.ok(
    process.env['INXT_NETWORK_OWNER'] === `${process.pid}` && isNetworkPrivate(),
    'needs its own namespaces',
  )
  await writeFile(join(folder, 'resolv.conf'), `nameserver ${resolverAddress}\n`)
  execFileSync('mount', ['-n', '--bind', join(folder, 'resolv.conf'), '/etc/resolv.conf'])
  stack.defer(() => void execFileSync('umount', ['-n', '/etc/resolv.conf']))
  const resolver = createSocket('udp4')
  resolver.on('message', (query, from) => resolver.send(answerTo(query), from.port, from.address))
  await once(resolver.bind(53, resolverAddress), 'listening')
  stack.defer(() => void resolver.close())
  const request = `req -x509 -newkey ed25519 -nodes -keyout mail.key -out mail.pem -subj /CN=${mailHost}`
  execFileSync('openssl', request.split(' '), { cwd: folder, stdio: 'ignore' })
  const [key, cert] = await Promise.all([
    readFile(join(folder, 'mail.key')),
    readFile(join(folder, 'mail.pem')),
  ])
  const mails: string[] = []
  for (const address of Object.values(mailAddresses)) {
    execFileSync('ip', ['route', 'add', 'local', address, 'dev', 'lo'])
    const server = createServer(socket => {
      socket.write('220 ready\r\n')
      serveMail(socket, () => new TLSSocket(socket, { isServer: true, key, cert }), mails)
    })
    await once(server.listen(587, address), 'listening')
    stack.defer(() => void server.close())
  }
  return mails
}

/** Only the mail host exists, and it has only an A record. */
function answerTo(query: Buffer): Buffer {
  const end = query.indexOf(0, 12) + 5
  const exists = query.toString('latin1', 12, end - 5).replace(/[^\w]/g, '.') === `.${mailHost}`
  const hasRecord = exists && query.readUInt16BE(end - 4) === 1
  const header = [0x81, exists ? 0x80 : 0x83, 0, 1, 0, Number(hasRecord), 0, 0, 0, 0]
  const record = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, ...mailAddresses.public.split('.').map(Number)]
  return Buffer.from([
    ...query.subarray(0, 2),
    ...header,
    ...query.subarray(12, end),
    ...(hasRecord ? record : []),
  ])
}

/** RFC 5321 and RFC 3207, for a client that sends one command at a time. */
function serveMail(socket: Socket, startTls: (() => Socket) | undefined, mails: string[]): void {
  let mail: string | undefined
  const reply = (text: string): void => void socket.write(`${text}\r\n`)
  const onData = (bytes: Buffer): void => {
    const verb = bytes.toString('latin1', 0, 4)
    if (mail !== undefined) {
      mail += bytes
      if (!mail.endsWith('\r\n.\r\n')) return
      mails.push(mail)
      mail = undefined
      reply('250 stored')
    } else if (verb === 'EHLO') reply('250-hello\r\n250 STARTTLS')
    else if (verb === 'STAR' && startTls) {
      socket.off('data', onData).write('220 go on\r\n', () => serveMail(startTls(), undefined, mails))
    } else if (verb === 'QUIT') socket.end('221 bye\r\n')
    else if (startTls) reply('530 use STARTTLS')
    else if (verb === 'DATA') {
      mail = ''
      reply('354 go on')
    } else reply('250 ok')
  }
  socket.on('data', onData).on('error', () => {})
}
