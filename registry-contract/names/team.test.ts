import assert from 'node:assert/strict'
import { test } from 'node:test'
import { changeRefusal } from './change-refusal.ts'
import { domainHash, noSite } from './domain-claims.ts'
import { siteRecordRefusal } from './domain-rights.ts'
import { Team } from './team.ts'
import type { TeamChange } from './team-change.ts'

const ada = `0x${'a'.repeat(40)}`
const bob = `0x${'b'.repeat(40)}`
const shop = `0x${'5'.repeat(64)}`

const change = (team: Team, by: string, made: TeamChange): void =>
  team.apply({ block: 1, kind: 'changed', by, change: made })

function claim(team: Team, name: string, owner: string): void {
  team.apply({
    block: 1,
    kind: 'claimed',
    name,
    site: shop,
    claim: { domain: domainHash(name)!, owner, by: owner },
  })
}

/** Ada is the administrator, and Bob may publish the site `shop`. */
function foundTeam(): Team {
  const team = new Team()
  for (const account of [ada, bob])
    team.apply({ block: 0, kind: 'joined', account, name: account, isEdge: false, invitation: undefined })
  team.apply({ block: 0, kind: 'acquired', site: shop, account: bob, label: 'shop' })
  change(team, ada, { kind: 'founded', administrators: [ada] })
  return team
}

const listed = (team: Team) =>
  team.claims().map(({ name, owner, site, isAdded }) => [name, owner, site, isAdded])

test('an added domain has no site, can get one, and stays added', () => {
  const team = foundTeam()
  change(team, ada, { kind: 'domainsAdded', domains: ['a.example', 'a.example'] })
  assert.deepEqual(listed(team), [['a.example', ada, noSite, true]])
  claim(team, 'a.example', ada)
  assert.deepEqual(listed(team), [['a.example', ada, shop, true]])
})

test('adding a claimed domain keeps its claimant and site, and removing affects only domains without a site', () => {
  const team = foundTeam()
  claim(team, 'a.example', bob)
  const domains = ['a.example', 'b.example']
  change(team, ada, { kind: 'domainsAdded', domains })
  change(team, ada, { kind: 'domainsRemoved', domains })
  assert.deepEqual(listed(team), [['a.example', bob, shop, true]])
})

test('a publisher of named sites adds only the domains that were granted', () => {
  const team = foundTeam()
  const refusal = (by: string, ...domains: string[]) =>
    changeRefusal(team, by, by, { kind: 'domainsAdded', domains }, 0)
  change(team, ada, { kind: 'granted', account: bob, sites: [], domains: ['a.example'] })
  assert.equal(refusal(ada, 'b.example'), undefined)
  assert.equal(refusal(bob, 'a.example'), undefined)
  assert.match(refusal(bob, 'a.example', 'b.example')!, /has no right to b\.example/)
})

test('a SITE record in an added domain needs a right to its site', () => {
  const team = foundTeam()
  change(team, ada, { kind: 'domainsAdded', domains: ['a.example'] })
  claim(team, 'b.example', ada)
  const [added, claimed] = team.claims().map(claim => ({ claim }))
  assert.equal(siteRecordRefusal(team, bob, added!, 'shop', 0), undefined)
  assert.match(siteRecordRefusal(team, bob, added!, 'blog', 0)!, /has no right to blog/)
  assert.equal(siteRecordRefusal(team, bob, claimed!, 'blog', 0), undefined)
})
