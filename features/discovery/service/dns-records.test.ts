import assert from 'node:assert/strict'
import { test } from 'node:test'
import { types } from '../../../resolver/wire/codes.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { createServiceAnswers } from './dns-records.ts'
import { type RegisteredInstance, registrationEntry } from './read-registration.ts'
import { signedRegistration } from './testing-registrations.ts'

test('records are made again when services change, but not all the time', async () => {
  const web = registrationEntry(await signedRegistration()) as RegisteredInstance
  const state = { index: 1, services: [web], now: 0, made: 0 }
  const answers = createServiceAnswers(
    {
      available() {
        state.made++
        state.now += 50 // the work of a large site
        return state.services
      },
      bands: instances => [instances],
      nearest: instances => [...instances],
    },
    () => state.index,
    () => state.now,
  )
  const isThere = (): boolean => {
    const node = answers('mysite', parseName('mysite.inxt'), parseName('demo.lab.mysite.inxt'))
    return node?.rrset(types.A) !== undefined
  }
  assert.deepEqual([isThere(), isThere(), state.made], [true, true, 1])
  state.services = []
  state.index++
  assert.deepEqual([isThere(), state.made], [true, 1])
  state.now += 1000
  assert.deepEqual([isThere(), isThere(), state.made], [false, false, 2])
})
