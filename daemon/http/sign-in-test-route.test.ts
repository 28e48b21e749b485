import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { startEdge, startOrigin } from '../../edge/io/testing-proxy.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import type { GrantCheck } from '../../services/access/check-grant.ts'
import { ruleApi } from '../../services/rules/api.ts'
import { createSignInTestRoute } from './sign-in-test-route.ts'

const granted = { caller: 'publisher', check: () => ({ isValid: () => true }) } as unknown as GrantCheck

async function start(t: TestContext, waitMs?: number) {
  const service = await startOrigin(t, ({ url }, to) => {
    if (url === '/crash') to.destroy()
    else if (url !== '/hang') to.writeHead(Number(url!.slice(1))).end('private text')
  })
  const refuses = (origin: string) => (origin === service.url ? undefined : 'its port is not allowed')
  const { pull } = await startEdge(t, { pull: { refuses } })
  const routes = createSignInTestRoute({ pull, now: Date.now }, granted, waitMs)
  const ask = (url: string) =>
    callRoute(routes, ruleApi.testSignIn, {
      params: { name: 'shop' },
      body: JSON.stringify({ url, host: 'shop.example', path: '/staff/' }),
    }) as Promise<{ status: number; cause?: string }>
  return { service, ask }
}

test('the service is asked once about the page, and only its status is returned', async t => {
  const { service, ask } = await start(t)
  assert.deepEqual(await ask(`${service.url}/401`), { status: 401 })
  assert.deepEqual(
    service.seen.map(({ headers }) => `${headers['x-forwarded-host']}${headers['x-forwarded-uri']}`),
    ['shop.example/staff/'],
  )
  assert.deepEqual(await ask(`${service.url}/202`), { status: 200 })
  assert.deepEqual(await ask(`${service.url}/500`), { status: 500 })
})

test('a service that is refused, broken or malformed is reported with the cause', async t => {
  const { service, ask } = await start(t)
  assert.deepEqual(await ask('http://127.0.0.1:4180/auth'), {
    status: 502,
    cause: 'The origin server of this site was not contacted: its port is not allowed.',
  })
  assert.match((await ask(`${service.url}/crash`)).cause!, /^the site’s origin server failed/)
  await assert.rejects(ask('file:/auth'), { code: 'input/invalid' })
})

test('a silent service ends the test', async t => {
  const { service, ask } = await start(t, 50)
  assert.deepEqual(await ask(`${service.url}/hang`), {
    status: 504,
    cause: 'the service did not answer within 0.05 s',
  })
})
