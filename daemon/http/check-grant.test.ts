import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { hostingApi } from '../../base/api/hosting.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { commandRoot, encodeGrant, grantText } from '../../registry-contract/signed/upload-grant.ts'
import { commandRoute } from '../../services/hosting/command-route.ts'
import { accessFor } from '../chain/testing-access.ts'
import { createGrantCheck } from './check-grant.ts'

const [owner, stranger] = ['1', '2'].map(digit => new Wallet(`0x${digit.repeat(64)}`)) as [Wallet, Wallet]
const body = JSON.stringify({ machine: 'self', service: 'db', command: ['ls', '-l'] })
const now = 1_800_000_000_000

function setUp() {
  const commands: string[] = []
  const routes = commandRoute({
    self: 'self',
    publishers: createGrantCheck(
      {
        access: accessFor(name => [name === 'myapp' ? owner : stranger]),
        now: () => now,
      },
      { countSignature() {} },
    ),
    async execute(name, service, command) {
      commands.push(`${name} ${service} ${command.join(' ')}`)
      return { code: 0, stdout: 'x', stderr: '' }
    },
  })
  const send = async (text: string, signer = owner, signed = text, name = 'myapp'): Promise<unknown> => {
    const root = commandRoot + createHash('sha256').update(signed).digest('hex')
    const terms = { name, root, untilAt: now + 1000 }
    const authorization = encodeGrant({ ...terms, signature: await signer.signMessage(grantText(terms)) })
    return callRoute(routes, hostingApi.command, { params: { name }, authorization, body: text })
  }
  return { send, commands }
}

test('the owner runs a command once', async () => {
  const { send, commands } = setUp()
  assert.deepEqual(await send(body), { code: 0, stdout: 'x', stderr: '' })
  await assert.rejects(send(body), { code: 'access/denied' })
  assert.deepEqual(commands, ['myapp db ls -l'])
})

test('nobody else runs one, and a grant is for one command at one machine', async () => {
  const { send, commands } = setUp()
  const refused = { code: 'access/denied' }
  await assert.rejects(send(body, stranger), refused)
  await assert.rejects(send(body.replace('ls', 'rm'), owner, body), refused)
  await assert.rejects(send(body, owner, body, 'other'), refused)
  await assert.rejects(send(body.replace('self', 'else')), refused)
  for (const text of ['null', '{', body.replace('["ls","-l"]', '[]'), body.replace('"-l"', '5')])
    await assert.rejects(send(text), { code: 'bytes/malformed' })
  assert.deepEqual(commands, [])
})
