import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { createResponder } from '../authoritative/responder.ts'
import { types } from '../wire/codes.ts'
import { decodeMessage, encodeMessage } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import { messageText } from '../wire/testing-message-text.ts'
import { createServiceNodes, hostLabelOf, type ServiceInstance } from './dns-sd-records.ts'
import type { Names } from './registered-names.ts'

const web: ServiceInstance = {
  id: 'aaaaaaaa00000000',
  labels: ['lab'],
  type: '_http._tcp',
  name: 'demo',
  subtypes: [],
  priority: 0,
  weight: 1,
  port: 8000,
  text: [new Uint8Array(0)],
  addresses: [{ ipv4: '192.0.2.1' }],
}
const printer: ServiceInstance = {
  ...web,
  id: 'bbbbbbbb00000000',
  type: '_ipp._tcp',
  name: 'Büro 2.1 🖨',
  subtypes: ['_color'],
  port: 631,
  text: [Buffer.from('rp=print')],
  addresses: [{ ipv4: '192.0.2.2' }, { ipv6: '2001:db8::2' }],
}

/** Asks the zone `inxt`, in which `mysite` is registered with these services. */
function asking(instances: readonly ServiceInstance[]) {
  let nodes: ReturnType<typeof createServiceNodes> | undefined
  const names: Names = {
    site: label => (label === 'mysite' ? { contentCid: undefined, sequence: 1 } : undefined),
    serial: () => 7,
    service(_label, site, name) {
      nodes ??= createServiceNodes(site, instances, (wanted, _client, countMax) =>
        wanted.flatMap(({ addresses }) => addresses).slice(0, countMax),
      )
      return nodes.node(name)
    },
  }
  const edges = { near: () => [{ ipv4: '198.51.100.1' }], servers: () => [] }
  const respond = createResponder({ suffixes: ['inxt'], names, edges, meter: createMeter() })
  return (name: string, type: keyof typeof types): string[] => {
    const question = { name: parseName(name), type: types[type], class: 1 }
    const empty = { answers: [], authorities: [], additionals: [] }
    const packet = encodeMessage({ id: 1, flags: 0, questions: [question], ...empty })
    const message = decodeMessage(respond(packet, { address: '192.0.2.9', port: 9 }, 'tcp')!)
    return messageText({ ...message, questions: [], authorities: [] })
      .split('\n')
      .filter(line => line !== 'answer:')
  }
}

const instance = 'B\\195\\188ro\\0322\\.1\\032\\240\\159\\150\\168._ipp._tcp.lab.mysite.inxt.'

test('a service is found by type and subtype, and leads to its machine', () => {
  const ask = asking([web, printer])
  const rows: [name: string, type: keyof typeof types, answers: string[]][] = [
    ['b._dns-sd._udp.mysite.inxt', 'PTR', ['PTR lab.mysite.inxt.']],
    ['lb._dns-sd._udp.lab.mysite.inxt', 'PTR', ['PTR lab.mysite.inxt.']],
    [
      '_services._dns-sd._udp.lab.mysite.inxt',
      'PTR',
      ['PTR _http._tcp.lab.mysite.inxt.', 'PTR _ipp._tcp.lab.mysite.inxt.'],
    ],
    ['_HTTP._tcp.lab.mysite.inxt', 'PTR', ['PTR demo._http._tcp.lab.mysite.inxt.']],
    ['_ipp._tcp.lab.mysite.inxt', 'PTR', [`PTR ${instance}`]],
    ['_color._sub._ipp._tcp.lab.mysite.inxt', 'PTR', [`PTR ${instance}`]],
    [instance, 'SRV', ['SRV 0 1 631 xn--bro-2-1--65a14829j.lab.mysite.inxt.']],
    [instance, 'TXT', ['TXT "rp=print"']],
    ['demo.lab.mysite.inxt', 'A', ['A 192.0.2.1']],
    ['demo.lab.mysite.inxt', 'AAAA', []],
  ]
  for (const [name, type, answers] of rows) {
    const [status, ...records] = ask(name, type)
    assert.equal(status, 'NOERROR qr aa', name)
    assert.deepEqual(
      records.map(record => record.replace(/^\S+ 5 IN /, '')),
      answers,
      name,
    )
  }
})

test('a registrar is found by its type alone', () => {
  const ask = asking([{ ...web, type: '_dnssd-srp._tcp', name: 'SRP', port: 53 }])
  assert.match(ask('_dnssd-srp._tcp.lab.mysite.inxt', 'SRV')[1]!, / SRV 0 1 53 srp\.lab\.mysite\.inxt\.$/)
})

test('a type without services has no data, a name below no service does not exist', () => {
  const ask = asking([web])
  for (const name of ['_smb._tcp.lab', '_tcp.lab', '_udp.lab', '_dns-llq._udp.lab', 'lab'])
    assert.deepEqual(ask(`${name}.mysite.inxt`, 'PTR'), ['NOERROR qr aa'], name)
  for (const name of ['_http._tcp.other.mysite', 'x.lab.mysite', '_http._tcp.lab.free'])
    assert.deepEqual(ask(`${name}.inxt`, 'PTR'), ['NXDOMAIN qr aa'], name)
})

test('machines with the same name share it, and each has a name of its own', () => {
  const second = { ...web, id: 'cccccccc00000000', priority: 10, addresses: [{ ipv4: '192.0.2.3' }] }
  const ask = asking([web, second])
  assert.deepEqual(ask('demo.lab.mysite.inxt', 'A').slice(1), [
    'demo.lab.mysite.inxt. 5 IN A 192.0.2.1',
    'demo.lab.mysite.inxt. 5 IN A 192.0.2.3',
  ])
  assert.deepEqual(ask('demo._http._tcp.lab.mysite.inxt', 'SRV').slice(1), [
    'demo._http._tcp.lab.mysite.inxt. 5 IN SRV 0 1 8000 demo-aaaaaaaa.lab.mysite.inxt.',
    'demo._http._tcp.lab.mysite.inxt. 5 IN SRV 10 1 8000 demo-cccccccc.lab.mysite.inxt.',
  ])
  assert.deepEqual(ask('demo-cccccccc.lab.mysite.inxt', 'A').slice(1), [
    'demo-cccccccc.lab.mysite.inxt. 5 IN A 192.0.2.3',
  ])
  assert.equal(ask('_http._tcp.lab.mysite.inxt', 'PTR').length, 2)
})

test('a thousand services of one type fit into an answer', () => {
  const many = Array.from({ length: 4000 }, (_, i) => ({ ...web, id: `${10 ** 15 + i}`, name: `demo ${i}` }))
  const [status, ...records] = asking(many)('_http._tcp.lab.mysite.inxt', 'PTR')
  assert.equal(status, 'NOERROR qr aa')
  assert.ok(records.length >= 1000, `${records.length} records`)
})

test('a thousand machines with one name are one service, and an answer names some of them', () => {
  const many = Array.from({ length: 1000 }, (_, i) => {
    return { ...web, id: `${10 ** 15 + i}`, addresses: [{ ipv4: `192.0.${i >> 8}.${i & 255}` }] }
  })
  const ask = asking(many)
  assert.equal(ask('_http._tcp.lab.mysite.inxt', 'PTR').length, 2)
  for (const [name, type] of [
    ['demo._http._tcp.lab.mysite.inxt', 'SRV'],
    ['demo.lab.mysite.inxt', 'A'],
  ] as const) {
    const [status, ...records] = ask(name, type)
    assert.equal(status, 'NOERROR qr aa')
    assert.ok(records.length >= 2 && records.length <= 1000, `${name} has ${records.length} records`)
  }
})

test('a service whose names would be too long is left out, the others are answered', () => {
  const labels = Array.from({ length: 3 }, () => 'x'.repeat(60))
  const ask = asking([{ ...web, labels }, web])
  assert.equal(ask('_http._tcp.lab.mysite.inxt', 'PTR').length, 2)
  assert.deepEqual(ask(`${labels.join('.')}.mysite.inxt`, 'PTR'), ['NXDOMAIN qr aa'])
})

test('every name has a host that browsers can ask for, or none', () => {
  const rows: [name: string, label: string | undefined][] = [
    ['My Printer', 'my-printer'],
    ['bücher', 'xn--bcher-kva'],
    ['web_1', 'web-1'],
    ['🍕', 'xn--vi8h'],
    ['!!!', undefined],
    ['-', undefined],
  ]
  for (const [name, label] of rows) assert.equal(hostLabelOf(name), label, name)
})
