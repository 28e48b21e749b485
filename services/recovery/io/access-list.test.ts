import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { withChecksum } from '../../../base/checksummed-json.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { PartnerKey } from '../../partners/partner-key.ts'
import { newerInLists, openAccessLists } from './access-list.ts'

const key = new PartnerKey('1'.repeat(64))
/** Sealed by release 0.7.0 at height 7: blog with rule r1, shop with rule r2, news, the member 0xa and the key 0xc. */
const accessList =
  '4zefwlRdBc4JSK3w6RheP8IyHGXcE2Ptm34LXFgkjwbS9igYQ+cLRU2mo59kiaU1KzhueFQz2aBcWwSYOfXgYUFGDxDJbnxVSWM9NGca' +
  'Z4JxWhQLJ++bo7f6G8Lk1YUO0AFFvvWna0nCRTS+CZ0lgNPgtApz/FA7EwFowfs6iYpRrQJp0EoO8DlptJWusCnPUK4tc7E7LeJC7h32' +
  'yBdbVR1zZYQezODTcwP/pSz1qAOYqV6nWrsgGDPMSBJpN8fL57TztG/gAivGjBPaFbgEcWyqDo79p7fLQ/lvWPXjY/u4IfJd'

test('a list is not used after an upgrade of its owner, or with another key', () => {
  assert.equal(openAccessLists(key, [{ accessList }, {}]).length, 1)
  assert.deepEqual(openAccessLists(key, [{ accessList }, { sendsState: false }]), [])
  assert.deepEqual(openAccessLists(new PartnerKey('2'.repeat(64)), [{ accessList }]), [])
})

test('names what a backup lacks, unless the list is older', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-list-'))
  const rules = JSON.stringify({ version: 1, statements: [['blog', { id: 'r1' }]] })
  await writeWhole(join(folder.path, 'statements', 'rules.json'), withChecksum(rules))
  const registry = { names: () => ['blog', 'shop', 'old'].map(label => ({ label, contenthash: '0xe3' })) }
  const people = {
    members: () => [
      { account: '0xa', name: 'kim' },
      { account: '0xb', name: 'sam' },
    ],
    keys: () => [
      { account: '0xc', name: 'ci' },
      { account: '0xd', name: 'router' },
      { account: '0xe', name: 'earlier', isRevoked: true },
    ],
    devices: { all: () => [] },
  }
  const newerAt = (height: number) =>
    newerInLists(openAccessLists(key, [{ accessList }]), folder.path, {
      registry,
      team: { people },
      height,
    } as never)
  assert.deepEqual(await newerAt(7), [
    'sites that lose a password or an access rule: shop',
    'unpublished or denied sites that come back: old',
    'new sites that are lost: news',
    'removed members, devices and keys that come back: sam, router',
  ])
  assert.deepEqual(await newerAt(8), [])
})
