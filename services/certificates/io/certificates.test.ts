import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { registerHooks } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { openCertificates } from './certificates.ts'

test('a start loads the local authority only if the edge has used it before', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-authority-'))
  t.after(() => rm(folder, { recursive: true }))
  let isRequested = false
  const hooks = registerHooks({
    resolve(specifier, context, next) {
      isRequested ||= specifier.endsWith('/local-authority.ts')
      return next(specifier, context)
    },
  })
  t.after(() => hooks.deregister())
  const loadsAtStart = async (): Promise<boolean> => {
    const context = { folder, settings: { 'certificates.authority': 'local' } }
    await openCertificates(context as never, {} as never, {} as never)
    await setImmediate()
    return isRequested
  }
  assert.equal(await loadsAtStart(), false)
  await mkdir(join(folder, 'authority'))
  await writeFile(join(folder, 'authority', 'local-authority.pem'), '')
  assert.equal(await loadsAtStart(), true)
})
