import { expect, it } from 'vitest'
import { findVersions } from './versions.ts'

it.each([
  [
    [undefined, undefined],
    [undefined, undefined],
    ['3.3', undefined, '4.8', undefined],
  ],
  [
    ['2.11.2', '4.7.1'],
    ['3.0.1', '4.2.0'],
    ['2.11', 'python', '4.7.1', 'python'],
  ],
  [
    ['2.9.3', undefined],
    [undefined, undefined],
    ['2.9', 'python', '3.7', undefined],
  ],
  [
    ['3.3.2rc1', undefined],
    [undefined, '4.8.4'],
    ['3.3', 'python', '4.8', 'files'],
  ],
  [
    ['1.10.15', 'unknown'],
    ['2.10.5', undefined],
    ['2.10', 'files', '4.0', undefined],
  ],
])('Python with %j and files with %j give %j', (python, files, wanted) => {
  const { airflow, provider } = findVersions([
    { name: 'python', airflow: python[0], provider: python[1] },
    { name: 'files', airflow: files[0], provider: files[1] },
  ])
  expect([airflow.version, airflow.source, provider.version, provider.source]).toEqual(wanted)
})
