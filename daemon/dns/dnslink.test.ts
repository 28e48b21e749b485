import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createMeter } from '../../base/meter.ts'
import { sourceContenthash } from '../../content/ipfs/content-path.ts'
import { createResponder } from '../../resolver/authoritative/responder.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { optRecord } from '../../resolver/wire/edns.ts'
import { flagBits } from '../../resolver/wire/header.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import type { Names } from '../../resolver/zone/registered-names.ts'
import { hasDnslink } from './dnslink.ts'

test('a site has a DNSLink if it is announced, came from IPFS, or the operator wants it', () => {
  const usual = { 'ipfs.dnslink': 'auto', 'ipfs.indexers': '' }
  const own = { contenthash: `0xe30101701220${'ab'.repeat(32)}` }
  assert.equal(hasDnslink(usual, own), false)
  assert.equal(hasDnslink(usual, { contenthash: sourceContenthash('shop.eth') }), true)
  assert.equal(hasDnslink({ ...usual, 'ipfs.indexers': 'https://indexer.example' }, own), true)
  assert.equal(hasDnslink({ ...usual, 'ipfs.dnslink': 'always' }, own), true)
})

test('without a DNSLink, the host itself still names its content', () => {
  const names: Names = {
    site: () => ({ contentCid: 'bafy', hasDnslink: false, sequence: 1 }),
    serial: () => 1,
  }
  const edges = { near: () => [], servers: () => [] }
  const respond = createResponder({ suffixes: ['inxt'], names, edges, meter: createMeter() })
  const client = { address: '192.0.2.1', port: 5353 }
  const shown = (query: Uint8Array) => {
    const { flags, answers } = decodeMessage(respond(query, client, 'udp')!)
    return [flags & 0xf, ...answers.map(({ data, type }) => dataText(data, type))]
  }
  const ask = (name: string, flags: number, dnssecOk: boolean) => {
    const questions = [{ name: parseName(name), type: types.TXT, class: 1 }]
    const opt = optRecord({ udpBytesMax: 1232, version: 0, dnssecOk, rcodeHigh: 0, options: [] })
    return shown(encodeMessage({ id: 1, flags, questions, answers: [], authorities: [], additionals: [opt] }))
  }
  const content = [rcodes.NOERROR, '"dnslink=/ipfs/bafy"']
  assert.deepEqual(ask('_dnslink.shop.inxt', 0, true), [rcodes.NXDOMAIN])
  assert.deepEqual(ask('_dnslink.shop.inxt', flagBits.RD, false), [rcodes.NXDOMAIN])
  assert.deepEqual(ask('shop.inxt', 0, true), content)
})
