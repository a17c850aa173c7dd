"""Plans that change ConfigMaps and environment variables, with the restarts that they need."""
