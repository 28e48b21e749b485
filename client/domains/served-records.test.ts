import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Author } from '../../resolver/changes/change-key.ts'
import { ChangeLog } from '../../resolver/changes/change-log.ts'
import { edited } from '../../resolver/changes/testing-changes.ts'
import type { Edit, RemoteZone } from './remote-zone.ts'
import { keepFileInLog } from './served-records.ts'

test('keeping a zone file fails in every run until all edges have the change', async () => {
  const root = 'bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdi'
  let unconfirmed = ['192.0.2.2']
  const zone = {
    log: new ChangeLog({ network: 'test', domain: 'example.com', owner: '0xowner' }),
    async change(_author: Author, _note: string, edit: Edit) {
      zone.log = await edited(zone.log, edit)
      return { unconfirmed }
    },
  }
  const keep = (root: string) =>
    keepFileInLog(zone as unknown as RemoteZone, {} as Author, { root, zone: 'example.com', sets: [] })
  await assert.rejects(keep(root), /192.0.2.2 did not store/)
  await assert.rejects(keep(root), /192.0.2.2 did not store/)
  unconfirmed = []
  await keep(root)
  await keep('another')
  assert.equal(zone.log.settings.published, root, 'a file of the log is never replaced')
})
