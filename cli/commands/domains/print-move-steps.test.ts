import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AddedDomain } from '../../../client/domains/add-domains.ts'
import { needsGlue } from '../../../registry-contract/names/name-servers.ts'
import type { Terminal } from '../../terminal.ts'
import { printMoveSteps } from './print-move-steps.ts'

const suffix = 'cdn.example.com'
const servers = ['a', 'b'].map((label, i) => ({
  host: `${label}.ns.${suffix}`,
  addresses: [`192.0.2.${i + 1}`],
}))

function added(domain: string, more: object = {}, parent?: string): AddedDomain {
  const glue = servers.filter(server => needsGlue(domain, server))
  const steps = { servers, glue, isServed: true, isDelegated: false, certificates: [], ...more }
  return { domain, parent, steps } as unknown as AddedDomain
}

function printed(...domains: AddedDomain[]): string {
  const lines: string[] = []
  const terminal = { line: (text = '') => void lines.push(text) } as Terminal
  printMoveSteps(terminal, domains, suffix, 'keys')
  return lines.join('\n')
}

test('the domain that contains the name servers gets their glue, also once it is delegated', () => {
  const others = [added('example.org'), added('example.net')]
  const glue =
    /example\.com (also )?needs:\n.*\(glue\)\n +a\.ns\.\S+ +192\.0\.2\.1\n +b\.ns\.\S+ +192\.0\.2\.2\n/
  assert.match(printed(added('example.com'), ...others), glue)
  assert.match(printed(added('example.com', { isDelegated: true }), ...others), glue)
  assert.match(printed(added('example.com')), glue)
  assert.doesNotMatch(printed(...others), /glue/)
})

test('each place that keeps keys gets its own advice on backups', () => {
  const advice = (...kept: boolean[]): string =>
    printed(...kept.map((isKeptByTeam, i) => added(`${i}.example`, { signing: { isKeptByTeam } })))
  assert.match(advice(false, false), /sign 2 zones\. Back up the keys in keys\.$/)
  assert.match(advice(true, true), /sign 2 zones\. The team keeps the keys\. Back up a server .*$/)
  assert.match(
    advice(true, false, true),
    /sign 3 zones\. Back up the keys of 1 zone in keys\.\n +The team keeps the keys of 2 zones\. Back up a server/,
  )
})
