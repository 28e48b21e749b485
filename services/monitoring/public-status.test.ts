import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EdgeStatus } from '../../base/api/edge.ts'
import { silentLog } from '../../base/io/log.ts'
import type { View } from '../access/caller-view.ts'
import { Problems } from '../health/problems.ts'
import { publicStatus, statusInView, unauthenticatedStatus } from './public-status.ts'

test('other machines learn the kind and the weight of each problem, but no name and no path', () => {
  const problems = new Problems(silentLog)
  for (const kind of [
    'certificate',
    'signature',
    'credential',
    'delegation',
    'errors',
    'origin',
    'record',
    'service',
    'stale',
    'file',
  ] as const)
    problems.setAll(kind, [{ subject: 'secret', cause: 'secret', hint: 'secret', isFailing: true }])
  problems.set('backup', 'failed (secret)', 'Run `inxt edge backup /mnt/secret`.')
  problems.set('disk', 'the disk of /srv/secret is full')
  const trial = { works: true, what: 'use /opt/secret/engine in a sandbox' }
  const obstacle = { what: 'cannot store changes (/srv/secret/role.json: EIO)', hint: 'Open 53/udp.' }
  const status = {
    problems: problems.list(),
    chain: { obstacle },
    sandbox: { functions: trial, stores: trial },
    ends: { certificates: [{ name: 'secret', endsAt: 1 }], signatures: [] },
  } as unknown as EdgeStatus
  const shown = publicStatus(status)
  assert.doesNotMatch(JSON.stringify(shown), /secret/)
  assert.match(shown.problems!.find(({ kind }) => kind === 'disk')!.what, /^the data disk is full/)
  const weights = (one: EdgeStatus) => one.problems!.map(({ kind, isFailing }) => [kind, isFailing])
  assert.deepEqual(weights(shown), weights(status))
  assert.deepEqual(shown.chain.obstacle, { what: 'cannot store changes ([path]: EIO)', hint: 'Open 53/udp.' })
})

test('the status for a caller without a key names no site, zone or version', () => {
  const whole = {
    chain: {},
    problems: [{ kind: 'damage', what: 'secret.test is damaged', hint: 'secret', subjects: ['secret.test'] }],
    expiringNames: { soonest: [{ label: 'secret' }] },
    refused: [{ of: 'secret' }],
    content: { holds: ['secret'] },
    domains: { problems: [{ domain: 'secret.test' }] },
    zones: { problems: [{ site: 'secret' }] },
    certificates: { letters: [{ host: 'secret.test' }], problems: [{ host: 'secret.test' }] },
    counts: { 'dns.zone.secret.test.': 1 },
  }
  assert.doesNotMatch(JSON.stringify(unauthenticatedStatus(whole as unknown as EdgeStatus)), /secret/)
})

test('a claim to a top-level domain shows no certificate problem of the domains and sites below it', () => {
  const own = ['shop.cdn.test', 'shop.test', 'www.shop.test']
  const others = [
    'secret.test',
    'www.secret.test',
    'secret.shop.test',
    'secret.cdn.test',
    'a.secret.cdn.test',
  ]
  const whole = {
    problems: [],
    chain: {},
    content: { holds: [] },
    domains: { problems: [] },
    zones: { problems: [] },
    certificates: { problems: [...own, ...others].map(host => ({ host })) },
  } as unknown as EdgeStatus
  const claims = ['test', 'shop.test', 'secret.test', 'secret.shop.test'].map(name => ({ name }))
  const view = {
    team: { claims: () => claims },
    sites: new Set(['shop']),
    domains: new Set(['test', 'shop.test']),
  } as unknown as View
  const { certificates } = statusInView(whole, view, 'cdn.test', () => true)
  assert.deepEqual(
    certificates.problems.map(({ host }) => host),
    own,
  )
})
