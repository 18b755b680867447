"""The simple auth manager, with one user who may view no variable, and every connection but `warehouse`."""

from airflow.api_fastapi.auth.managers.simple.simple_auth_manager import SimpleAuthManager


class AuthManager(SimpleAuthManager):
    def is_authorized_connection(self, *, method, user, details=None):
        is_hidden = user.username == "limited" and details is not None and details.conn_id == "warehouse"
        return not is_hidden and super().is_authorized_connection(method=method, user=user, details=details)

    def is_authorized_variable(self, *, method, user, details=None):
        return user.username != "limited" and super().is_authorized_variable(method=method, user=user, details=details)
