// The routes for the password of the local resolver's page.

import * as v from 'valibot'
import { defineRoutes } from '../../base/api/route.ts'

const password = v.pipe(v.string(), v.maxLength(200))

export const accessRoutes = defineRoutes({
  setPassword: {
    method: 'POST',
    path: '/password',
    summary: 'Sets the password with which other machines sign in.',
    caller: 'anybody',
    bytesMax: 1000,
    body: v.object({ password: v.pipe(password, v.minLength(8)) }),
    response: v.object({}),
  },
  signIn: {
    method: 'POST',
    path: '/sign-in',
    summary: 'Returns a token for the Authorization header.',
    caller: 'anybody',
    bytesMax: 1000,
    body: v.object({ password }),
    response: v.object({ token: v.string() }),
  },
  signOut: {
    method: 'POST',
    path: '/sign-out',
    summary: 'Ends the session of the token.',
    caller: 'anybody',
    bytesMax: 0,
    response: v.object({}),
  },
})
