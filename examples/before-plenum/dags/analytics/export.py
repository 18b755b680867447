"""Analytics: copies the reports to their bucket."""

from airflow import DAG
from airflow.models import Variable
from airflow.operators.bash import BashOperator

TARGET = Variable.get("export_target", deserialize_json=True)
REGION = Variable.get("export_region")

with DAG("analytics_export", schedule=None):
    BashOperator(
        task_id="copy",
        bash_command='echo "$BUCKET in $REGION"',
        env={"BUCKET": TARGET["bucket"], "REGION": REGION},
    )
    BashOperator(
        task_id="announce",
        bash_command='echo "$RECIPIENTS"',
        env={"RECIPIENTS": Variable.get("report_recipients")},  # a list as JSON
    )
