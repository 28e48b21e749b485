import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseIpv4, parseIpv6 } from '../../base/ip-address.ts'
import { httpsData } from '../../resolver/selection/https-record.ts'
import { types } from '../../resolver/wire/codes.ts'
import { rootName } from '../../resolver/wire/name.ts'
import type { RecordData } from '../../resolver/wire/rdata.ts'
import { localResolution } from '../recursive/responder.ts'
import { answerFor, reachesGateway } from './other-devices.ts'

test('other devices are sent to the gateway unless it has a loopback address', () => {
  const rows: [client: string, gateway: string, reaches: boolean][] = [
    ['127.0.0.1', '127.0.0.1', true],
    ['::1', '192.168.77.2', true],
    ['192.168.77.9', '127.0.0.1', false],
    ['fd77::9', '::1', false],
    ['192.168.77.9', '192.168.77.2', true],
    ['fe80::9%guests', '192.168.77.2', true],
    ['10.77.0.9', '192.168.77.2', true],
    ['2001:db8::9', '192.168.77.2', true],
  ]
  for (const [client, gateway, reaches] of rows)
    assert.equal(reachesGateway(client, gateway), reaches, `${client} to ${gateway}`)
})

test('no record gives another device a loopback address', () => {
  const addresses = (...all: string[]): RecordData[] =>
    all.map(text => ({ kind: 'address', bytes: parseIpv4(text) ?? parseIpv6(text)! }))
  const rows: [type: number, data: RecordData[], kept: number][] = [
    [types.A, addresses('127.0.0.2', '203.0.113.127'), 1],
    [types.AAAA, addresses('::1', '2001:db8::1'), 1],
    [types.HTTPS, httpsData([{ ipv4: '127.0.0.2', httpsPort: 443 }], ['h2']), 0],
    [types.HTTPS, httpsData([{ ipv4: '203.0.113.1', ipv6: '::1', httpsPort: 443 }], ['h2']), 0],
    [types.HTTPS, httpsData([{ ipv4: '203.0.113.1', httpsPort: 443 }], ['h2']), 1],
  ]
  for (const [type, data, kept] of rows) {
    const resolution = localResolution(0, [{ name: rootName, type, ttlS: 5, data, signatures: [] }], {
      ttlS: 5,
      source: '',
    })
    const countFor = (client: string): number =>
      answerFor(client, resolution).answers.flatMap(set => set.data).length
    assert.deepEqual([countFor('127.0.0.1'), countFor('198.51.100.9')], [data.length, kept])
  }
})
