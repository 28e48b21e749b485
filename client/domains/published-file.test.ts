import assert from 'node:assert/strict'
import { test } from 'node:test'
import { expiringZones, parsePublishedFile } from './published-file.ts'

function zoneFile(zone: string, endsAtS?: number): Buffer {
  const signature = `${zone}. 60 IN RRSIG SOA 13 2 60 ${endsAtS} 1700000000 1 ${zone}. AAAA\n`
  const start = `${zone}. 60 IN SOA ns.${zone}. ops.${zone}. 1 60 60 60 60\n${zone}. 60 IN NS ns.example.net.\n`
  return Buffer.from(start + (endsAtS === undefined ? '' : signature))
}

test('the signed files that are served expire, and so may those that cannot be read', async () => {
  const endsAtS = Math.floor(Date.now() / 1000) + 14 * 86_400
  const files = new Map([
    ['signed', zoneFile('a.example', endsAtS)],
    ['unsigned', zoneFile('b.example')],
    ['imported', zoneFile('c.example', endsAtS)],
    ['in the log', zoneFile('d.example', endsAtS)],
  ])
  const named = [
    ...['signed', 'unsigned', 'imported', 'lost'].map(root => ({ root, site: 'shop' })),
    { root: 'in the log', domain: 'd.example' },
  ]
  const read = async (root: string) =>
    files.has(root) ? parsePublishedFile(root, files.get(root)!) : { root, zone: undefined, sets: [] }
  assert.deepEqual(await expiringZones(named, ['c.example', 'd.example'], read), [
    { name: 'a.example', endsAtS },
    { name: 'shop', endsAtS: null },
    { name: 'd.example', endsAtS },
  ])
})
