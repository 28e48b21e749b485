// The package's functions for service discovery.

import { lazy } from '../../client/lazy-function.ts'

// ## Services

export const registerService = lazy(() => import('./client/register-service.ts'), 'registerService')
export const forwardService = lazy(() => import('./client/forward-service.ts'), 'forwardService')
export const listServices = lazy(() => import('./client/registered-services.ts'), 'listServices')
export const setServiceState = lazy(() => import('./client/registered-services.ts'), 'setServiceState')
export const removeService = lazy(() => import('./client/registered-services.ts'), 'removeService')
export type { ForwardedService, ForwardRequest } from './client/forward-service.ts'
export type { RegisteredService, RegistrationRequest } from './client/register-service.ts'
export type { ServiceRequest, ServicesRequest } from './client/registered-services.ts'
export type { OfferRequest } from './client/registration-steps.ts'
