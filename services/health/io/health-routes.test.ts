import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Team } from '../../../registry-contract/names/team.ts'
import type { TeamChange } from '../../../registry-contract/names/team-change.ts'
import { maySeeTarget } from './health-routes.ts'

test('the checked records of a domain without a site need a right to it', () => {
  const team = new Team()
  const change = (made: TeamChange) => team.apply({ block: 1, kind: 'changed', by: 'ada', change: made })
  for (const account of ['ada', 'bob', 'eve']) team.apply({ block: 1, kind: 'joined', account })
  change({ kind: 'founded', administrators: ['ada'] })
  change({ kind: 'granted', account: 'bob', sites: [], domains: ['example.com'] })
  const parts = { network: { may: () => true }, team: () => team }
  const sees = (caller: string) => maySeeTarget(parts, caller, { kind: 'record', domain: 'example.com' })
  assert.deepEqual(['ada', 'bob', 'eve', 'stranger'].filter(sees), ['ada', 'bob'])
})
