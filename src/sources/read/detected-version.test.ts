import { describe, expect, it } from 'vitest'
import { imageVersion, requiredVersions } from './detected-version.ts'

describe('the tag of an image', () => {
  it.each([
    ['apache/airflow:2.9.3', '2.9.3'],
    ['apache/airflow:2.9.3-python3.11', '2.9.3'],
    ['apache/airflow:slim-2.10.5-python3.12', '2.10.5'],
    ['apache/airflow:3.0.0rc1', '3.0.0'],
    ['docker.io/apache/airflow:2.9.3@sha256:53df588e04085fd4', '2.9.3'],
    ['registry.example.com:5000/hub/apache/airflow:2.8', '2.8'],
    ['bitnami/airflow-scheduler:2.9.1-debian-12-r1', '2.9.1'],
    ['quay.io/astronomer/astro-runtime:11.3.0', '2.9'],
    ['quay.io/astronomer/astro-runtime:12.8.0-base', '2.10'],
    ['astrocrpublic.azurecr.io/runtime:3.1-4', '3.1'],
  ])('%s: %s', (image, version) => {
    expect(imageVersion(image)).toBe(version)
  })

  it.each([
    'apache/airflow',
    'apache/airflow:latest',
    'apache/airflow:latest-python3.11',
    'apache/airflow@sha256:53df588e04085fd4',
    'apache/airflow:1.10.15',
    'example/airflow:2.4.1',
    'my-apache/airflow-dags:2.4.1',
    'postgres:13',
    '',
  ])('%j does not identify an Airflow version', (image) => {
    expect(imageVersion(image)).toBeUndefined()
  })
})

describe('requirements and constraints', () => {
  const said = (text: string) =>
    requiredVersions({ shown: 'r.txt', path: '/hub/r.txt', bytes: Buffer.from(text) }).map(
      ({ of, versions, where }) => `${of} ${versions.join()} ${where}`,
    )

  it('are read line by line', () => {
    const text = [
      '# apache-airflow==2.1.0',
      'apache-airflow[celery,postgres]==2.9.3 ; python_version > "3.8"',
      'apache-airflow-core==3.0.2',
      'Apache_Airflow_Providers_Hashicorp == 3.7.1  # not apache-airflow==2.2.0',
      '--constraint "https://raw.githubusercontent.com/apache/airflow/constraints-2.10.5/constraints-3.11.txt"',
    ].join('\r\n')
    expect(said(text)).toEqual([
      'airflow 2.9.3 r.txt:2',
      'airflow 3.0.2 r.txt:3',
      'provider 3.7.1 r.txt:4',
      'airflow 2.10.5 r.txt:5',
    ])
  })

  it.each([
    'apache-airflow',
    'apache-airflow>=2.9',
    'apache-airflow-providers-http==4.1.0',
    'my-apache-airflow==2.9.3',
  ])('%s pins neither Airflow nor its provider', (line) => {
    expect(said(line)).toEqual([])
  })
})
