import assert from 'node:assert/strict'
import { test } from 'node:test'
import { quiet } from '../../terminal.ts'
import { printServersOfMany, printSilent } from './print-servers.ts'

test('the advice for a silent name server keeps the NS set that the edges report', () => {
  const lines: unknown[] = []
  printSilent({ ...quiet, line: text => void lines.push(text) }, ['192.0.2.1'])
  assert.match(lines.join(), /192\.0\.2\.1\. Enter all the names.*the address of another/)
})

test('many domains get the pair once, and glue only for the one that contains it', () => {
  const printed: unknown[] = []
  const servers = ['a', 'b'].map(label => ({ host: `${label}.ns.cdn.example.com`, addresses: ['192.0.2.1'] }))
  printServersOfMany(
    { ...quiet, line: text => void printed.push(text), table: (_, rows) => void printed.push(rows) },
    ['example.com', 'other.com'].map(domain => ({ domain, servers })),
  )
  assert.equal(printed[1], '    a.ns.cdn.example.com  b.ns.cdn.example.com')
  assert.deepEqual(
    printed.at(-1),
    servers.map(({ host }) => ['example.com', host, '192.0.2.1']),
  )
})
