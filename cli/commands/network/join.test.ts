import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TeamRole } from '../../../registry-contract/names/team-change.ts'
import { exampleUrl, joinWarnings } from './join.ts'

test('a publisher learns that an invitation is for servers, and that a member keeps its name', () => {
  const joined = { account: '0x01', name: 'ada', isNew: true }
  const known = { ...joined, isNew: false }
  assert.deepEqual(joinWarnings(joined, 'publisher', 'ada'), [])
  assert.match(joinWarnings(joined, 'edge').join(), /invitation is for servers/)
  assert.deepEqual(joinWarnings(known, 'publisher'), [])
  assert.deepEqual(joinWarnings(known, 'publisher', 'ada'), [])
  assert.match(joinWarnings(known, 'publisher', 'bob').join(), /keeps its name/)
})

test('a member learns that another invitation was not used, and how to get its role', () => {
  const warningOf = (role: TeamRole, unusedRole: TeamRole, name = 'root@ada'): string => {
    const rights = { role, sites: 'all', domains: [] } as const
    return joinWarnings({ account: '0x01', name, isNew: false, rights, unusedRole }, 'publisher').join()
  }
  assert.match(
    warningOf('publisher', 'administrator'),
    /not used.*`sudo inxt network role root@ada administrator`/,
  )
  assert.match(warningOf('viewer', 'administrator', 'a; b'), /role 'a; b' administrator/)
  assert.match(warningOf('viewer', 'publisher'), /not used.*`inxt network role`/)
  assert.match(warningOf('administrator', 'viewer'), /not used, because you are a member already$/)
})

test('the example has https only on a network that serves it', () => {
  assert.equal(exampleUrl('cdn.example.org', [{ httpsPort: 443 }]), 'https://mysite.cdn.example.org/')
  assert.equal(exampleUrl('cdn.example.org', [{ httpsPort: 0 }]), 'http://mysite.cdn.example.org/')
})
