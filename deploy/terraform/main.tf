# A cluster of Google Kubernetes Engine with GoQueue.Raft in it: one broker in each of three zones. deploy/tf.sh runs it.
terraform {
  required_version = ">= 1.5"
  required_providers {
    google = {
      source  = "hashicorp/google"
      version = ">= 6.0"
    }
    helm = {
      source  = "hashicorp/helm"
      version = ">= 3.0"
    }
  }
}

provider "google" {
  project = var.project
  region  = var.region
}

provider "helm" {
  kubernetes = {
    host                   = "https://${google_container_cluster.goqueue.endpoint}"
    token                  = data.google_client_config.caller.access_token
    cluster_ca_certificate = base64decode(google_container_cluster.goqueue.master_auth[0].cluster_ca_certificate)
  }
}

data "google_client_config" "caller" {}

resource "google_container_cluster" "goqueue" {
  name                     = var.name
  location                 = var.region
  datapath_provider        = "ADVANCED_DATAPATH" # or the chart's network policy counts for nothing
  initial_node_count       = 1
  remove_default_node_pool = true
  deletion_protection      = false # `tf.sh down` has to work
  release_channel {
    channel = "STABLE"
  }
}

resource "google_container_node_pool" "brokers" {
  name       = "brokers"
  cluster    = google_container_cluster.goqueue.id
  node_count = 1 # in each zone
  node_config {
    machine_type = var.machine_type
    oauth_scopes = ["https://www.googleapis.com/auth/cloud-platform"]
  }
  # New nodes come before old ones go: the brokers move one by one.
  upgrade_settings {
    max_surge       = 1
    max_unavailable = 0
  }
}

resource "helm_release" "goqueue" {
  name       = "goqueue"
  chart      = "${path.module}/../helm/goqueue"
  timeout    = 900
  depends_on = [google_container_node_pool.brokers]
  values = [yamlencode({
    replicas  = 3
    zones     = { nodeLookup = true }
    image     = { repository = var.image, tag = var.image_tag }
    storage   = { size = var.storage, storageClass = "premium-rwo" }
    resources = { memory = var.memory }
  })]
}
