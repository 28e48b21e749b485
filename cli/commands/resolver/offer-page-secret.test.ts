import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { serviceCacheFolders } from './offer-page-secret.ts'

test('commands look for the secret in the folder that the systemd unit gives the resolver', async () => {
  const unit = await readFile(
    join(import.meta.dirname, '../../../deploy/systemd/inxt-resolver.service'),
    'utf8',
  )
  assert.equal(serviceCacheFolders.linux, `${/XDG_CACHE_HOME=(\S+)/.exec(unit)![1]}/inxt`)
  assert.equal(serviceCacheFolders.linux, `/var/cache/${/^CacheDirectory=(\S+)/m.exec(unit)![1]}/inxt`)
})
