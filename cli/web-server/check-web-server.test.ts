import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { checkWebServer } from './check-web-server.ts'

test('the line of nginx says that its sites were not read', async () => {
  const settings = { ...settingsFrom([]), 'http.behind': 'nginx', 'http.tlsPort': 4443 } as const
  const check = (isRoot: boolean) =>
    checkWebServer(settings, {
      isRoot,
      accepts: async () => true,
      readNginxSetup: () => Promise.reject(new Fault('config/invalid', 'permission denied')),
    })
  assert.partialDeepStrictEqual(await check(true), [{ isUnchecked: true }])
  assert.partialDeepStrictEqual(await check(false), [
    { state: 'ok', what: 'nginx answers; `sudo inxt doctor` also reads its sites' },
  ])
})
