// The package's functions for applications.

import { lazy } from '../../client/lazy-function.ts'

// ## Applications

const volumes = () => import('./client/volume-archives.ts')
export const listMachines = lazy(() => import('./client/machines.ts'), 'listMachines')
export const readProject = lazy(() => import('./client/project.ts'), 'readProject')
export const deployApplication = lazy(() => import('./client/deploy-application.ts'), 'deployApplication')
export const readApplication = lazy(() => import('./client/read-application.ts'), 'readApplication')
export const scaleApplication = lazy(() => import('./client/scale-application.ts'), 'scaleApplication')
export const controlApplication = lazy(() => import('./client/order-services.ts'), 'controlApplication')
export const runInApplication = lazy(() => import('./client/run-command.ts'), 'runInApplication')
export const exportVolume = lazy(volumes, 'exportVolume')
export const importVolume = lazy(volumes, 'importVolume')
export type { ApplicationResponse } from './api.ts'
export type { RunningApplication } from './client/await-application.ts'
export type { DeployedApplication, DeployRequest } from './client/deploy-application.ts'
export type { MachineRequest } from './client/machine-access.ts'
export type { MachinesRequest, OfferedMachine } from './client/machines.ts'
export type { ControlRequest, OrderResult } from './client/order-services.ts'
export type { Project } from './client/project.ts'
export type { CommandRequest, CommandResult } from './client/run-command.ts'
export type { ScaleRequest } from './client/scale-application.ts'
export type { VolumeRequest } from './client/volume-archives.ts'
