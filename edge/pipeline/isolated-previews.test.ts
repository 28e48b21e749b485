import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { RequestContext } from '../request-context.ts'
import { emptyResponse } from '../semantics/message.ts'
import type { RuleCache } from '../sites/rule-files.ts'
import { isolateAccess } from './isolated-previews.ts'
import { currentAccessRules } from './other-versions.ts'

test('an isolated preview gets neither its own access rules nor the password of the live site', async () => {
  const step = isolateAccess(() => emptyResponse(401, []), {
    find: () => ({ root: 'live', sequence: 1 }),
    isIsolated: (_, root) => root === 'isolated',
  })
  const statusOf = async (root: string, filesOf?: object): Promise<number> => {
    const context = {
      request: { fields: [['Authorization', 'Basic live']], filesOf },
      site: { label: 'shop', root, isPreview: true },
      rules: { proxy: {} },
      password: 'Basic live',
    }
    const response = await step(context as unknown as RequestContext, ({ request, rules }) => {
      assert.deepEqual([request.fields, rules!.proxy], [[], undefined])
      return emptyResponse(204, [])
    })
    return response.status
  }
  assert.equal(await statusOf('trusted'), 401)
  assert.equal(await statusOf('isolated'), 204)
  assert.equal(await statusOf('its files', { label: 'shop', root: 'isolated' }), 204)
})

test('the live access rules apply to an isolated preview with unchanged files', async () => {
  const sites = { find: () => ({ root: 'live', sequence: 1 }), isIsolated: () => true }
  const [access, rules] = [() => emptyResponse(401, []), { proxy: {} }]
  const context = {
    request: { fields: [] },
    target: { text: '/', segments: [] },
    site: { label: 'shop', root: 'live', isPreview: true },
    rules,
  }
  const guard = currentAccessRules(sites, { cached: () => rules } as unknown as RuleCache, access)
  const response = await guard(context as unknown as RequestContext, passed =>
    isolateAccess(access, sites)(passed, () => emptyResponse(204, [])),
  )
  assert.equal(response.status, 401)
})
