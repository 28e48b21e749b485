// Reverse look-ups of devices, at a router on loopback.

import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { test } from 'node:test'
import { rcodes } from '../../resolver/wire/codes.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import { nameText, parseName } from '../../resolver/wire/name.ts'
import { forwardRules } from '../recursive/parse-forwarders.ts'
import { RouterNames, routersFor } from './router-names.ts'

test('only private servers are asked, and one on this machine only if it is named for reverse names', () => {
  const serversOf = (forward: string[], learned: string[] = []): string =>
    routersFor(parseName('5.1.168.192.in-addr.arpa'), forwardRules(forward), learned, 53)
      .map(({ address, port }) => `${address}#${port}`)
      .join(' ')
  assert.equal(
    serversOf(['9.9.9.9', '127.0.0.1:5335', 'tls://10.0.0.1', 'corp.example=10.0.0.2'], ['1.1.1.1']),
    '',
  )
  assert.equal(serversOf(['in-addr.arpa=127.0.0.1', 'lan=fd.example']), '')
  assert.equal(serversOf(['168.192.in-addr.arpa=8.8.8.8'], ['192.168.1.1']), '')
  assert.equal(
    serversOf(['1.168.192.in-addr.arpa=127.0.0.1#54,[fd00::1]:55'], ['10.0.0.1']),
    '127.0.0.1#54 fd00::1#55',
  )
  assert.equal(serversOf(['lan=udp://10.0.0.1:54'], ['10.0.0.1', 'fd00::1']), '10.0.0.1#54 fd00::1#53')
})

test('names are remembered, refreshed, and kept while the router fails', async () => {
  await using router = createSocket('udp4').bind(0, '127.0.0.1')
  await once(router, 'listening')
  const asked: string[] = []
  let [host, rcode, now]: [string, number, number] = ['tablet.lan', rcodes.NOERROR, 1]
  router.on('message', (packet, from) => {
    const query = decodeMessage(packet)
    const question = query.questions[0]!
    asked.push(nameText(question.name))
    const answers =
      rcode === 0 ? [{ ...question, ttlS: 0, data: { kind: 'host', host: parseName(host) } as const }] : []
    router.send(encodeMessage({ ...query, flags: flagBits.QR | rcode, answers }), from.port, from.address)
  })
  const names = new RouterNames({
    forwards: () => forwardRules([`10.in-addr.arpa=127.0.0.1:${router.address().port}`]),
    networkServers: () => [],
    serverPort: 9,
    now: () => now,
  })
  const nameAfter = async (minutes: number) => {
    now += minutes * 60_000
    await names.refresh(['10.0.0.5', '192.0.2.1', '127.0.0.1'])
    return names.nameOf('10.0.0.5')
  }
  assert.deepEqual([await nameAfter(0), await nameAfter(30)], ['tablet.lan', 'tablet.lan'])
  assert.deepEqual([...new Set(asked)], ['5.0.0.10.in-addr.arpa.'])
  host = 'a\\027b.lan'
  assert.deepEqual([await nameAfter(0), await nameAfter(30)], ['tablet.lan', 'a\\027b.lan'])
  rcode = rcodes.SERVFAIL
  assert.equal(await nameAfter(60), 'a\\027b.lan')
  rcode = rcodes.NXDOMAIN
  assert.equal(await nameAfter(10), undefined)
})
